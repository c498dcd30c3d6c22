#include "agent/core/master/client_alerts.h"

#include <algorithm>

#include "alerting/rules.h"
#include "base/traffic_rules.h"

namespace muster::agent {
namespace {

constexpr const char* kTakenOut = "InstanceTakenOut";
constexpr const char* kUnreachable = "EndpointUnreachable";
constexpr const char* kErrors = "ServiceErrors";

constexpr std::size_t kNamedMax = 3;
constexpr const TrafficRules::Alerts& kRules = kTrafficRules.alerts;

}  // namespace

void ClientAlerts::resume(const ClusterState& state, Instant now) {
  for (const auto& [id, record] : state.alerts) {
    const std::string name(text_in(record.labels, "alertname"));
    if (record.over || record.source != AlertSource::Cluster ||
        (name != kTakenOut && name != kUnreachable && name != kErrors))
      continue;
    firing_[{name, std::string(text_in(record.labels, "workload"))}] = {
        alerting::alert_of(record), 0, now + kRules.kept_after_election};
  }
}

ClientAlerts::Firing& ClientAlerts::fire(const char* name, const std::string& workload,
                                         WallTime wall, Instant now) {
  const auto [entry, is_new] = firing_.try_emplace({name, workload});
  Firing& firing = entry->second;
  firing.until = now;
  if (!is_new) return firing;
  firing.alert.labels = alerting::builtin_labels(name, cluster_, workload);
  firing.alert.starts_at = wall;
  return firing;
}

void ClientAlerts::find_outliers(const std::string& workload,
                                 const failover::TrafficSummary& summary, WallTime wall,
                                 Instant now) {
  std::map<std::uint64_t, std::pair<const Outlier*, std::vector<std::string>>> by_endpoint;
  for (const auto& [balancer, outlier] : summary.outliers) {
    // Failed connections raise an alert only when they recur. If the node is dead, its failure has
    // been detected by then.
    if (outlier.is_waiting ||
        (outlier.cannot_connect && outlier.times < kTrafficRules.outliers.failures_min))
      continue;
    by_endpoint.try_emplace(outlier.endpoint, &outlier, std::vector<std::string>())
        .first->second.second.push_back(balancer);
  }
  if (by_endpoint.empty()) return;
  std::vector<std::string> named;
  std::vector<std::string> causes;
  for (const auto& [id, entry] : by_endpoint) {
    const auto& [outlier, balancers] = entry;
    named.push_back(outlier->which);
    causes.push_back(outlier->which + ": " + outlier->why + " (load balancer on " +
                     first_of(balancers, kNamedMax, ", ") + ")");
  }
  Firing& firing = fire(kTakenOut, workload, wall, now);
  const std::uint64_t first = by_endpoint.begin()->first;
  firing.instance = (first & kNotAnInstance) == 0 ? first : 0;
  firing.alert.annotations = {
      {"summary", "workload " + workload + ": " + first_of(named, kNamedMax, ", ") +
                      (named.size() == 1 ? " is" : " are") + " taken out"},
      {"description", first_of(causes, kNamedMax)}};
}

void ClientAlerts::find_errors(const std::string& workload, const failover::TrafficSummary& summary,
                               WallTime wall, Instant now) {
  if (!summary.failures.are_lasting) return;
  const double share = summary.total.failure_share();
  Firing& firing = fire(kErrors, workload, wall, now);
  // The text does not change while the workload recovers.
  if (firing.failure_share != 0 && share < firing.failure_share + kRules.reworded_at) return;
  firing.failure_share = share;
  firing.alert.annotations = alerting::builtin_texts(
      "workload " + workload + " fails " + percent_text(share) + " of its requests",
      std::string(failover::why_requests_fail(summary.total)),
      "`muster workloads " + workload + "` has the figures of each");
}

// An instance whose traffic has moved to a sibling is only listed as not ready.
void ClientAlerts::find_unreachable(const ClusterState& state, const ClientObservations& seen,
                                    WallTime wall, Instant now) {
  std::map<std::string, std::vector<std::string>> causes;  // by workload
  for (const auto& [id, verdict] : seen.unreachable()) {
    const auto instance = state.placements.find(id);
    if (instance != state.placements.end() && verdict.is_cut_off && !verdict.is_excluded)
      causes[instance->second.workload].push_back(verdict.why);
  }
  for (const auto& [workload, all] : causes) {
    const auto record = state.workloads.find(workload);
    if (record == state.workloads.end() || seen.serves_clients(record->second.spec, now)) continue;
    fire(kUnreachable, workload, wall, now).alert.annotations = alerting::builtin_texts(
        "workload " + workload + ": " + all.front(), first_of(all, kNamedMax),
        "no instance is better, so none is taken out; check the firewall and "
        "the link of the node, or set `service.lossThreshold: off` if the "
        "firewall admits only clients");
  }
}

void ClientAlerts::evaluate(const ClusterState& state, const ClientObservations& seen,
                            WallTime wall, Instant now, std::vector<alerting::Alert>& alerts) {
  if (!std::exchange(has_resumed_, true)) resume(state, now);
  const failover::TrafficSummaries& summaries = seen.traffic().summaries();
  for (const auto& [workload, summary] : summaries) {
    find_outliers(workload, summary, wall, now);
    find_errors(workload, summary, wall, now);
  }
  find_unreachable(state, seen, wall, now);
  std::size_t count = 0;
  for (auto entry = firing_.begin(); entry != firing_.end();) {
    Firing& firing = entry->second;
    if (now > firing.until && firing.instance != 0) {
      const auto instance = state.placements.find(std::exchange(firing.instance, 0));
      const bool was_replaced =
          instance == state.placements.end() || instance->second.wanted == Wanted::Stop;
      if (was_replaced) {
        firing.until = now + kRules.kept_after_replacement;
        alerting::Labels& texts = firing.alert.annotations;
        texts.set("summary", std::string(text_in(texts, "summary")) + " (it has been replaced)");
      }
    }
    const std::string& workload = entry->first.second;
    if (now > firing.until ||
        !(state.workloads.contains(workload) || summaries.contains(workload))) {
      entry = firing_.erase(entry);
      continue;
    }
    if (count++ < alerting::kAlertsOfRuleMax) alerts.push_back(firing.alert);
    ++entry;
  }
}

}  // namespace muster::agent
