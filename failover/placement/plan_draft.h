// A plan in the making: its decisions so far, and what the workload in hand waits for.
//
// Core; shared by the planners of one plan. Each decision is applied to a scratch state and to the
// Occupancy, so that the next one sees its effect.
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
  // Pre: all of them outlive it, and `occupancy` has followed to `state`.
  PlanDraft(const ClusterState& state, WallTime at, const Circumstances& beside,
            Occupancy& occupancy);

  [[nodiscard]] const ClusterState& state() const { return before_; }  // before any decision
  [[nodiscard]] WallTime now() const { return at_; }
  [[nodiscard]] const Circumstances& circumstances() const { return beside_; }
  [[nodiscard]] Occupancy& occupancy() const { return occupancy_; }  // with the decisions
  [[nodiscard]] const Unusual& nodes() const { return nodes_; }
  // A time that a coordinator's clock has set, as far as that can be believed.
  [[nodiscard]] WallTime since(WallTime at) const;

  // --- decisions ---
  // `changes`: all instances that the command reads or changes, as they are now. False: it does not
  // fit.
  bool decide(CommandBody body, const Placements& changes = {});
  void stop(const Placement& copy, std::string why);
  void unplaceable(const WorkloadRecord& record, std::vector<std::string> reasons);
  void placeable(const std::string& name);
  [[nodiscard]] bool is_unplaceable(const std::string& name) const {
    return scratch_.unplaceable.contains(name);
  }
  [[nodiscard]] const CowMap<InstanceId, SecondTry>& second_tries() const {
    return scratch_.second_tries;
  }
  // The workloads, other than the one in hand, of which decisions have changed an instance.
  [[nodiscard]] std::vector<std::string> take_affected() { return std::exchange(affected_, {}); }
  // It is to move for a workload of a higher priority. Its own workload's turn is still to come.
  void evict(const Placement& copy, std::string why);
  [[nodiscard]] const std::map<InstanceId, std::string>& evicted() const { return evicted_; }
  [[nodiscard]] Plan& plan() { return out_; }
  [[nodiscard]] bool is_full(bool for_failover) const;  // by Circumstances::commands_max

  // --- the workload in hand ---
  void begin_workload(const WorkloadRecord& record);
  // failover/placement/relocation.h finds these, before the workload's first decision.
  void oust(const Placement& copy, std::string why);
  // copies_of() leaves this second instance out, for as long as it is one.
  void set_aside(const Placement& second);
  void return_to(const NodeName& node) { nodes_.returns_to = node; }
  // A node cannot prepare the start of the newest revision: for its rollout to judge.
  void note_refusal(StartFailure refusal) { refusal_ = std::move(refusal); }
  [[nodiscard]] const std::optional<StartFailure>& refusal() const { return refusal_; }
  const Copies& copies_of(const WorkloadRecord& record);  // valid until the next decision
  // Why it is not as wanted yet: the first reason counts.
  void wait(const WorkloadRecord& record, std::string why);
  void watch(const WorkloadRecord& record);  // waits for an instance that starts or ends, if any
  void look_again(WallTime at);
  void keep_on_agenda() { unsettled_ = true; }
  [[nodiscard]] bool is_unsettled() const { return unsettled_; }
  // Nothing was decided for it, and time alone changes nothing.
  [[nodiscard]] bool only_waits() const { return only_waits_; }
  // An instance is missing, and nothing that is under way will bring it.
  void set_stuck() { stuck_ = true; }
  [[nodiscard]] bool is_stuck() const { return stuck_; }

 private:
  void complete(PlaceInstance& place) const;  // with its ports and its index

  const ClusterState& before_;
  // Has placements only while a command is applied, those that it is about: some commands read all.
  ClusterState scratch_;
  Occupancy& occupancy_;
  WallTime at_;
  const Circumstances& beside_;
  Unusual nodes_;
  Plan out_;
  std::vector<std::string> affected_;
  std::map<InstanceId, std::string> evicted_;
  std::optional<StartFailure> refusal_;
  const WorkloadRecord* in_hand_ = nullptr;
  std::optional<Copies> copies_;
  // A choice looks at all nodes if most are full, unhealthy or lack an affinity. Only choices that
  // placed something fill the plan: the others come again in each plan, and would always fill it.
  std::size_t considered_for_placements_ = 0;
  std::size_t considered_before_ = 0;  // Occupancy::considered() before the next decision
  bool unsettled_ = false;             // something was decided, or is waited for
  bool only_waits_ = true;
  bool stuck_ = false;
};

}  // namespace muster::failover
