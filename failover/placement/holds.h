// Decides whether placing, replacing or stopping an instance must wait although it is possible.
//
// Core; lives for one plan. It covers unexpired leases, the mass-failure brake, flap budgets, the
// rate limit of moves and `after`. The why_*() functions return a human-readable reason, which is
// empty if nothing must wait.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "failover/placement/brake.h"
#include "failover/placement/plan_draft.h"

namespace muster::failover {

class PlacementHolds {
 public:
  // `moves` has the placement time of each instance that replaces another.
  PlacementHolds(PlanDraft& draft, const std::multiset<WallTime>& moves);

  [[nodiscard]] const BrakeDecision& brake() const { return brake_; }
  struct Held {
    std::size_t instances = 0;  // how many of the missing instances are held back
    std::string why{};
  };
  [[nodiscard]] Held held_back(const WorkloadRecord& record, const InstanceSets& instances);
  [[nodiscard]] std::string why_not_replaced(const WorkloadRecord& record,
                                             const Placement& placement);
  // Like why_not_replaced(), for the active instance. A failover adds no load, so the brake does
  // not prevent it. Nor does an exhausted flap budget, if the standby's node has caused none of the
  // earlier failovers.
  [[nodiscard]] std::string why_no_failover(const WorkloadRecord& record, const Placement& active,
                                            const NodeName& standby);
  [[nodiscard]] std::string why_no_move(const Placement& replaced);
  // Applies WorkloadSpec::after and WorkloadRecord::follows_pruned. A workload that has run once
  // does not wait again for a job or for a removed workload.
  [[nodiscard]] std::string why_not_yet(const WorkloadRecord& record);
  [[nodiscard]] std::string why_not_yet(const WorkloadSpec& spec, bool has_run);
  // `holder` may be healthy, and may only have been cut off together with the node `successor`.
  // After that node has reported, the holder gets one lease period to report too.
  [[nodiscard]] std::string why_not_succeeded(const Placement& holder, const NodeName& successor);
  // Like why_not_succeeded(), after a restore, when it is unknown which instance holds the lease.
  [[nodiscard]] std::string why_holder_is_awaited(const WorkloadRecord& record,
                                                  const Placement& successor);
  void count_move(WallTime at);

 private:
  [[nodiscard]] std::string why_not_given_up(const WorkloadRecord& record,
                                             const Placement& placement);
  [[nodiscard]] std::string why_flapping(const WorkloadRecord& record);
  [[nodiscard]] std::string why_pruned_is_awaited();
  [[nodiscard]] bool is_lease_honoured(const Placement& placement);
  [[nodiscard]] bool has_only_just_reported(const NodeName& node, Duration wait);
  [[nodiscard]] bool serves(const WorkloadRecord& record) const;

  PlanDraft& draft_;
  BrakeDecision brake_;
  std::size_t moves_ = 0;                  // within the last minute
  WallTime first_move_ = WallTime::max();  // the earliest of those moves
};

// Returns why a member of a group is not stopped yet; empty if it may be stopped.
[[nodiscard]] std::string why_spared(const WorkloadRecord& record, const InstanceSets& instances,
                                     const Placement& placement);

}  // namespace muster::failover
