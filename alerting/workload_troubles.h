// Finds what is wrong with an instance, and the workloads that lack an active instance.
//
// Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "alerting/rule_candidates.h"
#include "alerting/rules.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

inline constexpr std::size_t kListedMax =
    10;  // lines in a description; a cluster may have thousands

[[nodiscard]] inline WallTime after(WallTime time, Duration duration) {
  return time + std::chrono::duration_cast<std::chrono::milliseconds>(duration);
}

struct WorkloadTrouble {
  WallTime since;
  std::string text;
};

[[nodiscard]] WallTime since_of(const Placement& instance);     // the start of its phase
[[nodiscard]] std::string where_of(const Placement& instance);  // "instance 3 on n1 "
// Why the instance counts for WorkloadFailing; nothing if it does not.
[[nodiscard]] std::optional<WorkloadTrouble> trouble_of(const ClusterState& state,
                                                        const Placement& placement,
                                                        const RuleOptions& options, WallTime now);
// The workloads that an operator has handed back to muster after `time`.
[[nodiscard]] std::set<std::string> managed_since(const ClusterState& state, WallTime time);

// Maps each workload that lacks an active instance to the time since when it does. Pre:
// `candidates` has followed `state`.
[[nodiscard]] std::map<std::string, WallTime> inactive_workloads(const ClusterState& state,
                                                                 const RuleCandidates& candidates);

}  // namespace muster::alerting
