// Why an instance is not placed, replaced or stopped, although it could be.
//
// Core; lives for one plan. It has leases that still run, the mass-failure brake, flap budgets, the
// rate limit of moves and `after`. Reasons are for people, and empty when nothing is held back.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "failover/placement/brake.h"
#include "failover/placement/plan_draft.h"

namespace muster::failover {

class PlacementHolds {
 public:
  // `moves`: when each instance that replaces another was placed.
  PlacementHolds(PlanDraft& draft, const std::multiset<WallTime>& moves);

  [[nodiscard]] const Braking& brake() const { return braking_; }
  struct Held {
    std::size_t copies = 0;  // of those that are missing
    std::string why{};
  };
  [[nodiscard]] Held held_back(const WorkloadRecord& record, const Copies& copies);
  [[nodiscard]] std::string why_not_replaced(const WorkloadRecord& record, const Placement& copy);
  // Likewise for the active instance. A spent flap budget does not keep it from a standby on a node
  // that has caused none of the failovers.
  [[nodiscard]] std::string why_no_failover(const WorkloadRecord& record, const Placement& active,
                                            const NodeName& standby);
  [[nodiscard]] std::string why_no_move(const Placement& replaced);
  // WorkloadSpec::after. What has run once does not wait again for a job, or for what was removed.
  [[nodiscard]] std::string why_not_yet(const WorkloadRecord& record);
  [[nodiscard]] std::string why_not_yet(const WorkloadSpec& spec, bool has_run);
  // `holder` may be well, and only cut off together with `successor`. It has one lease to report
  // after that node has.
  [[nodiscard]] std::string why_not_succeeded(const Placement& holder, const NodeName& successor);
  // Likewise after a restore, when nobody knows which instance is the holder.
  [[nodiscard]] std::string why_holder_is_awaited(const WorkloadRecord& record,
                                                  const Placement& successor);
  void count_move(WallTime at);

 private:
  [[nodiscard]] std::string why_not_given_up(const WorkloadRecord& record, const Placement& copy);
  [[nodiscard]] bool is_lease_honoured(const Placement& copy);
  [[nodiscard]] bool has_only_just_reported(const NodeName& node, Duration wait);
  [[nodiscard]] bool serves(const WorkloadRecord& record) const;

  PlanDraft& draft_;
  Braking braking_;
  std::size_t moves_ = 0;                  // within the last minute
  WallTime first_move_ = WallTime::max();  // of those
};

// Why a member of a group is not stopped yet.
[[nodiscard]] std::string why_spared(const WorkloadRecord& record, const Copies& copies,
                                     const Placement& copy);

}  // namespace muster::failover
