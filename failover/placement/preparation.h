// Make before break: can a node start a workload, before something that works is stopped for that?
//
// Core; internal to the planner. The masters know of missing secrets and config files. The rest is
// asked of the node (Plan::start_checks), anew in each plan for as long as the answer is needed.
#pragma once

#include <string>

#include "failover/placement/plan_draft.h"

namespace muster::failover {

struct Preparation {
  enum class State { Ready, Asked, Waits, Refused };  // Waits: for something that may come
  State state = State::Ready;
  std::string why{};  // for people
};
// For the newest revision.
[[nodiscard]] Preparation prepare(PlanDraft& draft, const WorkloadRecord& record,
                                  const NodeName& node);

// Why `old` is not stopped yet for a successor on its own node; empty: it may be. A refusal is
// noted for the rollout.
[[nodiscard]] std::string why_not_broken(PlanDraft& draft, const WorkloadRecord& record,
                                         const Placement& old);

// The revision that repairs use while a rollout holds its own back; nothing: there is no other.
[[nodiscard]] std::optional<Revision> fallback_of(const ClusterState& state,
                                                  const WorkloadRecord& record);

// A workload of a lower priority than `spec` that is down for lack of room, and that `node` could
// take; empty: none. For when the successor that preempted it has failed.
[[nodiscard]] std::string starved_for(const PlanDraft& draft, const WorkloadSpec& spec,
                                      const NodeName& node);

}  // namespace muster::failover
