// Builds the alerts of rules.h that a master raises from its own observations, not from the
// replicated state.
#include <utility>

#include "alerting/availability_rules.h"
#include "alerting/rules.h"
#include "base/quantity.h"

namespace muster::alerting {

Alert planner_suspended(const std::string& cluster, const std::string& workload,
                        std::string description, WallTime since) {
  Alert alert;
  alert.labels = builtin_labels("PlannerSuspended", cluster);
  if (!workload.empty()) alert.labels.set("workload", workload);
  const std::string cause = workload.empty() ? "" : " while it planned workload " + workload;
  alert.annotations = {{"summary", "failover is suspended: the coordinator kept aborting" + cause},
                       {"cause", description.substr(0, description.find(". "))},
                       {"description", std::move(description)}};
  alert.starts_at = since;
  return alert;
}

Alert quorum_lost(const std::string& cluster, const NodeName& master, WallTime since,
                  const std::vector<std::string>& stopping, bool is_alone) {
  constexpr std::size_t kNamedMax = 20;
  const std::string names = first_of(stopping, kNamedMax, ", ");
  const std::string stop =
      stopping.empty() ? "" : "these workloads need a quorum, and stop: " + names + "; ";
  Alert alert;
  alert.labels = builtin_labels("QuorumLost", cluster);
  alert.labels.set("node", master);
  // Masters that reach each other share an incident. Its name includes the time, because an earlier
  // incident may still be open if the master that opened it was restarted.
  const std::string incident =
      is_alone ? node_incident(master)
               : "no quorum at " + utc_text(std::chrono::floor<std::chrono::minutes>(since));
  const std::string finding = is_alone ? " reaches no other master" : " reaches no quorum";
  alert.annotations = {
      {"summary", "master " + master + finding},
      {"cause",
       "it" + finding + (stopping.empty() ? "" : "; without a quorum, these stop: " + names)},
      {kIncident, incident},
      {"description",
       "unless the masters that it misses have a quorum among themselves, no "
       "coordinator can act: " +
           stop + (stop.empty() ? "" : "other ") +
           "workloads run on as they are, and nothing is moved or changed"}};
  alert.starts_at = since;
  return alert;
}

std::vector<std::string> workloads_needing_quorum(const ClusterState& state) {
  std::vector<std::string> names;
  for (const auto& [name, record] : state.workloads) {
    if (stops_without_quorum(record.spec) && record.replicas() != 0) names.push_back(name);
  }
  return names;
}

}  // namespace muster::alerting
