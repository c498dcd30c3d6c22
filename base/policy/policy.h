// The policy table: what is done with an instance, by its workload's class and by the cause.
//
// Pure. Planners find causes, and the table chooses the action. Brakes, budgets and leases delay an
// action, but never change it. docs/reference/policy.md is generated from policy.cpp.
#pragma once

#include "base/model/cluster_state.h"

namespace muster {

[[nodiscard]] std::string_view to_text(Cause cause);  // "node-lost"; empty for Unknown

enum class WorkloadClass { Movable, Exclusive, Local, Member, PerNode, Job };
[[nodiscard]] WorkloadClass class_of(const WorkloadSpec& spec);

enum class Action {
  Keep,      // leaves the instance alone
  Spare,     // starts another instance on another node, and keeps this one
  Replace,   // starts a successor on another node, and then ends the instance
  Move,      // ends or fences the instance, and then starts a successor on another node
  Renew,     // ends the instance, and then starts a successor on the same node
  Wait,      // starts no successor on another node, even if the instance has to end
  RollBack,  // returns to the last healthy revision
  Stop,      // ends the instance without a successor
};
[[nodiscard]] constexpr bool may_end(Action action) { return action > Action::Spare; }

// Pre: `cause` is not Unknown.
[[nodiscard]] Action action_for(WorkloadClass workload_class, Cause cause);
// The same, but with the cells that the workload's keys override.
[[nodiscard]] Action action_for(const WorkloadSpec& spec, Cause cause);

// Whether the stable revision must not start where the open rollout has run.
[[nodiscard]] bool forbids_old_code(const WorkloadRecord& record);

// Whether the instance's process does not run because it has failed.
[[nodiscard]] bool is_failing(const Placement& placement);
// Whether it is failing for more than a single crash.
[[nodiscard]] bool keeps_crashing(const Placement& placement);
// The cause of an instance that is not ready: Unready, CrashLoop or StartFailed.
[[nodiscard]] Cause unready_cause_of(const WorkloadRecord& record, const Placement& placement);
// What keeps the node from running the workload, or Unknown if nothing does. `node` is null if the
// cluster has no such node.
[[nodiscard]] Cause absence_of(const NodeRecord* node, const WorkloadSpec& spec);

// The cause of an instance that has ended with its node. Unknown in a state from before 0.13.
[[nodiscard]] Cause cause_of_loss(const ClusterState& state, const Placement& placement);

// Why an instance that is not ready is left alone, and what an operator can do about that.
[[nodiscard]] const char* why_left_alone(const WorkloadSpec& spec);

}  // namespace muster
