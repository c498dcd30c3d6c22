// Places missing instances, and makes room for them.
//
// Core; lives while its workload is planned. Occupancy chooses the node; this class decides whether
// an instance is placed, and which instance it replaces.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "failover/placement/holds.h"
#include "failover/placement/plan_draft.h"

namespace muster::failover {

class Placer {
 public:
  // `ended_on` is where an exclusive instance has ended in this plan; its successor prefers that.
  Placer(PlanDraft& draft, PlacementHolds& holds, NodeName ended_on = {})
      : draft_(draft), holds_(holds), ended_on_(std::move(ended_on)) {}

  // Brings a workload to its wanted number of instances, unless it has a rollout with surge.
  void fill();

  // --- single steps, for other planners ---
  enum class Step { Taken, Waits, NoRoom };
  [[nodiscard]] Step add_instance(const Placement* replaces, bool rolls);
  // Set `is_short` if an instance is missing, although the count is reached by including new
  // instances that are not ready.
  [[nodiscard]] const Placement* unreplaced(bool is_short = false);
  [[nodiscard]] PlacementRequest request_for(const Placement* replaces) const;
  // `spec` is the revision to place. An instance that keeps data gets only a node that it may use.
  [[nodiscard]] Choice choose(const WorkloadSpec& spec, PlacementRequest request,
                              const Placement* replaces = nullptr) const;
  [[nodiscard]] Choice choose_without(const Placements& instances,
                                      const PlacementRequest& request = {});
  // A `revision` of 0 means the newest. Only a second instance has `proven` (see PlaceInstance).
  void place(Choice choice, const Placement* replaces, std::uint64_t revision = 0,
             std::optional<bool> proven = {});
  void find_no_room();

 private:
  void hold(std::string why);
  [[nodiscard]] bool stays_called_back(const Placements& before);
  [[nodiscard]] Step add_exclusive(const Placement* replaces);
  // Returns nullopt if the instances `before` keep running. Plan::waits then has the reason.
  [[nodiscard]] std::optional<Choice> choose_prepared(const Placements& before,
                                                      const Placement* replaces);
  // Returns the last healthy revision of an exclusive workload during a rollout; otherwise nullopt.
  [[nodiscard]] std::optional<Revision> former_revision() const;
  void repair_with_former(const Placement* replaces);
  [[nodiscard]] const Placement* on_preferred();
  [[nodiscard]] std::string why_no_room_yet();
  void make_room(const Placement& placement);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  const WorkloadRecord& record_ = draft_.workload();
  NodeName ended_on_;
};

}  // namespace muster::failover
