// Gives an instance that is not ready in time a second one on another node, whatever the cause.
// The first of the two to be ready stays. Exclusive instances take turns instead.
//
// Core; lives while its workload is planned. The other planners do not see a second instance until
// it is kept. rules.h has the time limits, and how often this is tried.
#pragma once

#include <optional>
#include <string>

#include "failover/healing/rules.h"
#include "failover/placement/placer.h"

namespace muster::failover {

class Healer {
 public:
  // Pre: all of them outlive it.
  Healer(PlanDraft& draft, PlacementHolds& holds, Placer& placer, const WorkloadRecord& record)
      : draft_(draft), holds_(holds), placer_(placer), record_(record) {}

  // Before the other planners: keeps or stops the second instances whose outcome is known.
  // `spares_standbys`: an active instance that is out of reach may need their promises.
  void settle(bool spares_standbys);
  void place_seconds();  // after the other planners

 private:
  [[nodiscard]] bool is_enabled() const;
  [[nodiscard]] const Placement* find(InstanceId instance) const;  // null: it is gone
  [[nodiscard]] bool stays(const Placement& copy) const;
  [[nodiscard]] bool serves(const Placement& copy);
  [[nodiscard]] const StartHistory& history(std::uint64_t revision);
  // Wakes the planner when that changes.
  [[nodiscard]] bool is_late(const Placement& copy, WallTime not_before = {},
                             Duration at_least = {});

  void settle(const Placement& second, bool spares_standbys);
  void finish_won(const Placement& first, const Placement& second, bool spares_standbys);

  [[nodiscard]] std::uint64_t revision_for(const Placement& first) const;  // of its second one
  [[nodiscard]] bool is_candidate(const Placement& copy);
  struct Tries {
    TryCount own;
    TryCount all;
  };
  [[nodiscard]] Tries tries_against(const Placement& first);
  // Since when everything that it starts after or uses has been available; nothing: it is not.
  [[nodiscard]] std::optional<WallTime> dependencies_up_since(const NodeName& node);
  [[nodiscard]] std::optional<WallTime> up_since(const std::string& workload,
                                                 const NodeName& node) const;
  [[nodiscard]] std::string why_backs_off(const Placement& first);  // empty: it does not
  [[nodiscard]] Choice choose(const Placement& first) const;
  bool place_second(const Placement& first);  // false: no further one in this plan
  void remark(const std::string& text);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const WorkloadRecord& record_;
  std::map<std::uint64_t, StartHistory> histories_;  // by revision
};

}  // namespace muster::failover
