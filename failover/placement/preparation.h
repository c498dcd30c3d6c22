// Verifies that a node can start a workload before a working instance is stopped for it (make
// before break).
//
// Core; internal to the planner. The masters know about missing secrets and config files. The node
// verifies the rest in a preflight (Plan::preflights), which each plan requests again for as long
// as it needs the answer.
#pragma once

#include <string>

#include "failover/placement/plan_draft.h"

namespace muster::failover {

inline constexpr std::size_t kNodesAskedMax = 8;  // for the preflight of one start

struct Preparation {
  // Waits: something is missing that may still arrive.
  enum class State { Ready, Asked, Waits, Refused };
  State state = State::Ready;
  std::string why{};  // human-readable
};
// Prepares the start of the newest revision on `node`.
[[nodiscard]] Preparation prepare(PlanDraft& draft, const WorkloadRecord& record,
                                  const NodeName& node);

// Before the only instance of an installed unit is first placed, the nodes say whether it runs.
struct FoundUnit {
  NodeName node{};            // where it runs; empty if nowhere, or if nothing needs to be asked
  std::string why_not_yet{};  // empty if the instance can be placed
};
[[nodiscard]] FoundUnit find_running_unit(PlanDraft& draft, const WorkloadRecord& record);

// Returns why `old` is not stopped yet for a successor on its own node; empty if it may be stopped.
// A refusal is recorded for the rollout.
[[nodiscard]] std::string why_kept_running(PlanDraft& draft, const WorkloadRecord& record,
                                           const Placement& old);

// Returns the revision that replaces missing instances while a rollout holds back the new revision;
// nullopt if there is none.
[[nodiscard]] std::optional<Revision> fallback_of(const ClusterState& state,
                                                  const WorkloadRecord& record);

// Returns a workload of a lower priority than `spec` that is down for lack of room and that `node`
// could take; empty if there is none. Used when the instance that preempted it has failed.
[[nodiscard]] std::string starved_for(const PlanDraft& draft, const WorkloadSpec& spec,
                                      const NodeName& node);

}  // namespace muster::failover
