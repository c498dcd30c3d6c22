// A plan under construction: its decisions so far, and what the current workload waits for.
//
// Core; shared by the planners of one plan. Each decision is applied to a scratch state and to the
// Occupancy, so that the next decision sees its effect.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "failover/placement/instances.h"
#include "failover/placement/occupancy.h"
#include "failover/placement/plan.h"

namespace muster::failover {

class PlanDraft {
 public:
  // Pre: all arguments outlive this object, and `occupancy` indexes `state`.
  PlanDraft(const ClusterState& state, WallTime at, const PlanContext& context,
            Occupancy& occupancy);

  [[nodiscard]] const ClusterState& state() const { return before_; }  // before any decision
  [[nodiscard]] WallTime now() const { return at_; }
  [[nodiscard]] const PlanContext& context() const { return context_; }
  [[nodiscard]] Occupancy& occupancy() const { return occupancy_; }  // includes the decisions
  [[nodiscard]] const SpecialCases& nodes() const { return nodes_; }
  // Returns the timestamp `at` of a coordinator, or PlanContext::began if `at` cannot be trusted.
  [[nodiscard]] WallTime since(WallTime at) const;

  // --- decisions ---
  //
  // `changes` has the current values of all instances that the command reads or changes. Returns
  // false if the state machine rejects the command.
  bool decide(CommandBody body, const Placements& changes = {});
  // Stops the instance now, unless the policy table keeps it for this cause. Returns whether it
  // did.
  bool act(const Placement& placement, EndCause end);
  // Why an instance that is lost, given up, must move or has an earlier revision has to end.
  [[nodiscard]] EndCause cause_of(const Placement& placement) const;
  void unplaceable(std::vector<std::string> reasons);
  void placeable();
  [[nodiscard]] bool is_unplaceable(const std::string& name) const {
    return scratch_.unplaceable.contains(name);
  }
  [[nodiscard]] const CowMap<InstanceId, SecondTry>& second_tries() const {
    return scratch_.second_tries;
  }
  // Returns the other workloads whose instances were changed by decisions for the current workload.
  [[nodiscard]] std::vector<std::string> take_affected() { return std::exchange(affected_, {}); }
  // Marks an instance to be moved for a higher priority. Its own workload is planned later.
  void evict(const Placement& placement, EndCause end);
  [[nodiscard]] const std::map<InstanceId, EndCause>& evicted() const { return evicted_; }
  [[nodiscard]] Plan& plan() { return out_; }
  [[nodiscard]] bool is_full(bool for_failover) const;  // see PlanContext::commands_max

  // --- the current workload ---
  void begin_workload(const WorkloadRecord& record);
  [[nodiscard]] const WorkloadRecord& workload() const { return *current_; }
  // Marks an instance that must leave its node, unless the policy table keeps it for this cause.
  // failover/placement/relocation.h calls this before the workload's first decision.
  void displace(const Placement& placement, EndCause end);
  // Hides an instance from instances(). `hidden` is `second`, or the instance that it replaces.
  void set_aside(const Placement& hidden, const Placement& second);
  void return_to(Choice former) { nodes_.returns_to = std::move(former); }
  // Records, for the RolloutJudge, that a node cannot prepare the start of the newest revision.
  void note_refusal(StartFailure refusal) { refusal_ = std::move(refusal); }
  [[nodiscard]] const std::optional<StartFailure>& refusal() const { return refusal_; }
  [[nodiscard]] const Placements& placed() const {
    return occupancy_.instances_of(current_->spec.name);
  }
  const InstanceSets& instances();  // valid until the next decision
  void wait(std::string why);   // why the workload is not as wanted yet; the first reason is kept
  bool waits(std::string why);  // the same, unless `why` is empty; returns whether it waits
  // If an instance is starting or stopping, records that as the reason why the workload waits.
  void watch();
  void replan_at(WallTime at);
  [[nodiscard]] bool is_before(WallTime until);  // if so, requests a new plan for that time
  void keep_on_agenda() { unsettled_ = true; }
  [[nodiscard]] bool is_unsettled() const { return unsettled_; }
  // Whether nothing was decided for the workload, and no new plan was requested for a later time.
  [[nodiscard]] bool only_waits() const { return only_waits_; }
  // Records that an instance is missing, and that nothing in progress will provide it.
  void set_stuck() { stuck_ = true; }
  [[nodiscard]] bool is_stuck() const { return stuck_; }

 private:
  void complete(PlaceInstance& place);  // fills in the ports and the index

  const ClusterState& before_;
  // Holds placements only while a command is applied, and only the affected ones, because some
  // commands read all placements.
  ClusterState scratch_;
  Occupancy& occupancy_;
  WallTime at_;
  const PlanContext& context_;
  SpecialCases nodes_;
  Plan out_;
  std::vector<std::string> affected_;
  std::map<InstanceId, EndCause> evicted_;
  std::optional<StartFailure> refusal_;
  const WorkloadRecord* current_ = nullptr;
  std::optional<InstanceSets> instances_;
  bool has_no_gap_ = false;  // the N instances of the current workload have the indexes 0 to N - 1
  // A choice examines all nodes if most are full, unhealthy or miss an affinity. Only successful
  // choices count towards is_full(): the others recur in each plan, and would always fill it.
  std::size_t considered_for_placements_ = 0;
  std::size_t considered_before_ = 0;  // Occupancy::considered() before the next decision
  bool unsettled_ = false;             // something was decided or is awaited
  bool only_waits_ = true;
  bool stuck_ = false;
};

}  // namespace muster::failover
