// Places missing instances, and makes room for them.
//
// Core; lives for one plan. Occupancy chooses the node; this class decides whether an instance is
// placed, and which instance it replaces.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "failover/placement/holds.h"
#include "failover/placement/plan_draft.h"

namespace muster::failover {

class Placer {
 public:
  Placer(PlanDraft& draft, PlacementHolds& holds) : draft_(draft), holds_(holds) {}

  // Records that an instance with a lease has stopped in this plan. Its successor prefers that
  // node.
  void on_lease_ended(const std::string& workload, const NodeName& node) {
    ended_on_[workload] = node;
  }
  // Brings a workload to its wanted number of instances, unless it has a rollout with surge.
  void fill(const WorkloadRecord& record);

  // --- single steps, for other planners ---
  enum class Step { Taken, Waits, NoRoom };
  [[nodiscard]] Step add_instance(const WorkloadRecord& record, const Placement* replaces,
                                  bool rolls);
  // Set `is_short` if an instance is missing, although the count is reached by including new
  // instances that are not ready.
  [[nodiscard]] const Placement* unreplaced(const WorkloadRecord& record,
                                            const InstanceSets& instances, bool is_short = false);
  [[nodiscard]] PlacementRequest request_for(const WorkloadRecord& record,
                                             const InstanceSets& instances,
                                             const Placement* replaces) const;
  // `spec` is the revision to place. An instance that keeps data gets only a node that it may use.
  [[nodiscard]] Choice choose(const WorkloadRecord& record, const WorkloadSpec& spec,
                              PlacementRequest request, const Placement* replaces = nullptr) const;
  [[nodiscard]] Choice choose_without(const WorkloadRecord& record, const Placements& instances,
                                      const PlacementRequest& request = {});
  // A `revision` of 0 means the newest.
  void place(const WorkloadRecord& record, Choice choice, const Placement* replaces,
             std::uint64_t revision = 0);
  void place_second(const WorkloadRecord& record, Choice choice, const Placement& first,
                    std::uint64_t revision, bool proven);  // see PlaceInstance::is_second
  void find_no_room(const WorkloadRecord& record);

 private:
  void place(const WorkloadRecord& record, PlaceInstance command, const Placement* replaces);
  void hold(const WorkloadRecord& record, std::string why);
  [[nodiscard]] bool stays_called_back(const WorkloadRecord& record, const Placements& before);
  [[nodiscard]] Step add_exclusive(const WorkloadRecord& record, const Placement* replaces);
  // Returns nullopt if the instances `before` keep running. Plan::waits then has the reason.
  [[nodiscard]] std::optional<Choice> choose_prepared(const WorkloadRecord& record,
                                                      const Placements& before,
                                                      const Placement* replaces);
  // Returns the last healthy revision of an exclusive workload during a rollout; otherwise nullopt.
  [[nodiscard]] std::optional<Revision> former_revision(const WorkloadRecord& record) const;
  void repair_with_former(const WorkloadRecord& record, const Placement* replaces);
  [[nodiscard]] const Placement* on_preferred(const WorkloadRecord& record,
                                              const InstanceSets& instances);
  [[nodiscard]] std::string why_no_room_yet(const WorkloadRecord& record);
  void make_room(const WorkloadRecord& record, const Placement& placement);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  std::map<std::string, NodeName> ended_on_;  // by workload
};

}  // namespace muster::failover
