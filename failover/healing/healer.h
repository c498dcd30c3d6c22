// Heals an instance that is not ready in time, whatever the cause, by starting a second instance on
// another node. If the first instance has never been ready, whichever of the two becomes ready
// first stays. Otherwise the second is a spare, which leaves when the first is ready again. An
// exclusive instance cannot run beside its second instance, so it is stopped first.
// docs/dev/design.md has the order of actions that these rules follow.
//
// Core; lives while its workload is planned. The other planners see only one instance of each pair:
// the first, or a spare that serves in its place. Placing a second instance is called a try.
// rules.h has the time limits, and the limits on repeated tries.
#pragma once

#include <optional>
#include <string>

#include "failover/healing/rules.h"
#include "failover/placement/placer.h"

namespace muster::failover {

class Healer {
 public:
  // Pre: all arguments outlive this object.
  Healer(PlanDraft& draft, PlacementHolds& holds, Placer& placer)
      : draft_(draft), holds_(holds), placer_(placer) {}

  // Keeps or stops the second instances whose outcome is known. Call before the other planners.
  // With `spares_standbys`, no first instance is stopped, because an unreachable active instance
  // may need the promises of its standbys (failover/leases/failsafe.h).
  void settle(bool spares_standbys);
  void place_seconds();  // call after the other planners

 private:
  [[nodiscard]] const Placement* find(InstanceId instance) const;  // null if it is gone
  [[nodiscard]] bool stays(const Placement& placement) const;
  [[nodiscard]] bool serves(const Placement& placement);
  [[nodiscard]] const StartHistory& history(std::uint64_t revision);
  // Also requests a new plan for the time at which the instance becomes late.
  [[nodiscard]] bool is_late(const Placement& placement, WallTime not_before = {},
                             Duration at_least = {});

  void settle(const Placement& second, bool spares_standbys);
  // Whether the instance has been ready for recovery_time_of(). Pre: it is ready.
  [[nodiscard]] bool has_stayed_ready(const Placement& placement);
  [[nodiscard]] bool has_recovered(const Placement& first, const Placement& second);
  [[nodiscard]] bool has_failed(const Placement& first, const Placement& second);

  // The revision that the second instance of `first` gets.
  [[nodiscard]] std::uint64_t revision_for(const Placement& first) const;
  [[nodiscard]] bool is_candidate(const Placement& placement);
  struct Tries {
    TryCount own;
    TryCount all;
  };
  [[nodiscard]] Tries tries_against(const Placement& first);
  // Returns since when all dependencies (`after`, `uses`) have been available; nullopt if one is
  // down.
  [[nodiscard]] std::optional<WallTime> dependencies_up_since(const NodeName& node);
  [[nodiscard]] std::optional<WallTime> up_since(const std::string& workload,
                                                 const NodeName& node) const;
  // Returns why a second instance could do harm; empty if `first` may get one.
  [[nodiscard]] std::string why_no_second(const Placement& first, bool has_steady_instance) const;
  // Returns why `first` must wait for a second instance; empty if it need not wait.
  [[nodiscard]] std::string why_backs_off(const Placement& first);
  [[nodiscard]] Choice choose(const Placement& first) const;
  // Returns false if this plan must place no further second instance.
  bool place_second(const Placement& first);
  bool move_first(const Placement& first);
  void add_wait_reason(const std::string& text);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const WorkloadRecord& record_ = draft_.workload();
  std::map<std::uint64_t, StartHistory> histories_;  // by revision
};

}  // namespace muster::failover
