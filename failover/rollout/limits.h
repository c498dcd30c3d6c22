// How far the rollout of one workload may go now.
//
// Core; lives while that workload is planned. Without an open rollout nothing is limited.
#pragma once

#include <cstdint>

#include "failover/placement/instances.h"

namespace muster::failover {

class RolloutLimits {
 public:
  // Pre: both outlive it.
  RolloutLimits(const ClusterState& state, const WorkloadRecord& record);

  [[nodiscard]] const Budget& budget() const { return budget_; }
  // One more instance of the new revision is allowed beside `fresh` others.
  [[nodiscard]] bool may_add(std::uint32_t fresh) const;
  // What is placed when a new instance is not allowed; nothing: a new one all the same.
  [[nodiscard]] std::optional<Revision> fallback() const;
  // On every node: the rollout does not wait for it. `any_good`: some instance is ready, or new.
  [[nodiscard]] bool is_set_aside(const Placement& copy, bool any_good = true) const;

 private:
  const ClusterState& state_;
  const WorkloadRecord& record_;
  Budget budget_;
};

// The node takes no new instance of this spec, and keeps the one that it has.
[[nodiscard]] bool is_only_tainted(const NodeRecord& node, const WorkloadSpec& spec);

}  // namespace muster::failover
