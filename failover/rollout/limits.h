// Defines how far the rollout of one workload may proceed now.
//
// Core; lives while that workload is planned. Without an open rollout nothing is limited.
#pragma once

#include <cstdint>

#include "failover/placement/instances.h"

namespace muster::failover {

class RolloutLimits {
 public:
  // Pre: both arguments outlive this object.
  RolloutLimits(const ClusterState& state, const WorkloadRecord& record);

  [[nodiscard]] const Budget& budget() const { return budget_; }
  // Whether one more instance of the new revision is allowed in addition to `fresh` others.
  [[nodiscard]] bool may_add(std::uint32_t fresh) const;
  // The revision to place when no new instance is allowed. If nullopt, the new revision is used
  // anyway.
  [[nodiscard]] std::optional<Revision> fallback() const;
  // For `on: every node`: whether the rollout does not wait for this instance. `any_good`: some
  // instance is ready or new.
  [[nodiscard]] bool is_set_aside(const Placement& placement, bool any_good = true) const;

 private:
  const ClusterState& state_;
  const WorkloadRecord& record_;
  Budget budget_;
};

// Whether a taint blocks new instances of this spec on the node, but lets the running one stay.
[[nodiscard]] bool is_only_tainted(const NodeRecord& node, const WorkloadSpec& spec);

}  // namespace muster::failover
