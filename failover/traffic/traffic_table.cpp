#include "failover/traffic/traffic_table.h"

#include <utility>

namespace muster::failover {
namespace {

constexpr const TrafficRules::Requests& kRules = kTrafficRules.requests;

}  // namespace

TrafficTable::WorkloadTraffic& TrafficTable::entry_of(const std::string& workload, Instant now) {
  WorkloadTraffic& entry = workloads_[workload];
  if (!entry.history) entry.history = std::make_shared<const TrafficHistory>(TrafficHistory{now});
  entry.counted_at = now;
  return entry;
}

void TrafficTable::on_report(const ClusterState& state, const NodeName& balancer,
                             const TrafficReport& report, Instant now) {
  for (const EndpointCounts& row : report.counts) {
    // A service that was registered through the Consul API has no workload.
    const auto record = state.workloads.find(row.workload);
    if (record == state.workloads.end() && !workloads_.contains(row.workload) &&
        workloads_.size() >= state.workloads.size() + state.registrations.size())
      continue;
    const RequestTally requests = RequestTally::of(row.counts);
    WorkloadTraffic& workload = entry_of(row.workload, now);
    const RequestTally of_clients = RequestTally::of_clients(row.counts);
    workload.total.add(of_clients, now);
    workload.failures.add(of_clients, now);
    workload.step += of_clients;
    workload.balancers.try_emplace(balancer, kRules.usual_memory).first->second.add(requests, now);
    if (row.counts.answers != 0) {
      workload.answered_at = now;
      workload.unconnected_since = kNever;
    } else if (row.counts.failed_connections != 0) {
      workload.unconnected_since = std::min(workload.unconnected_since, now);
    }
    const auto instance = state.placements.find(row.endpoint);
    if (instance == state.placements.end() || instance->second.workload != row.workload ||
        record == state.workloads.end())
      continue;
    EndpointTraffic& endpoint = workload.endpoints[row.endpoint];
    endpoint.tally.add(requests, now);
    endpoint.counted_at = now;
    endpoint.has_answered = endpoint.has_answered || row.counts.answers != 0;
    endpoint.had_overdue = endpoint.had_overdue || row.counts.overdue != 0;
    if (row.counts.answers > row.counts.errors && instance->second.node != balancer)
      endpoint.answered_other_node = now;
    workload.canary.add(record->second, instance->second, requests, now);
  }
  if (report.outliers.empty() && report.slow.empty()) {
    balancers_.erase(balancer);
  } else {
    balancers_[balancer] = {report.outliers, report.slow, now};
  }
}

void TrafficTable::extend_history(WorkloadTraffic& workload, Instant now) {
  if (now < workload.history->until + kTrafficStep) return;
  TrafficHistory history = *workload.history;
  for (; history.until + kTrafficStep <= now; history.until += kTrafficStep) {
    const RequestTally step = std::exchange(workload.step, {});
    history.steps.push_back({static_cast<float>(step.received() / seconds(kTrafficStep)),
                             static_cast<float>(step.failure_share()),
                             static_cast<float>(step.mean_seconds())});
    if (history.steps.size() > kTrafficStepsKept) history.steps.erase(history.steps.begin());
  }
  workload.history = std::make_shared<const TrafficHistory>(std::move(history));
}

void TrafficTable::find_lasting(const WorkloadTraffic& workload, const TrafficSummary& summary,
                                Instant now) {
  if (summary.outliers.empty()) return;
  double all = 0;
  for (const auto& [name, tally] : workload.balancers) all += tally.at(now).requests();
  std::map<std::uint64_t, double> against;  // by endpoint
  for (const auto& [balancer, outlier] : summary.outliers) {
    // Connection failures are left to the probes of other nodes.
    if (!outlier.stays_bad || outlier.is_on_probation || outlier.cannot_connect) continue;
    const auto own = workload.balancers.find(balancer);
    if (own != workload.balancers.end())
      against[outlier.endpoint] += own->second.at(now).requests();
    if (2 * against[outlier.endpoint] > all)
      lasting_outliers_.emplace(outlier.endpoint, outlier.why);
  }
}

void TrafficTable::refresh(const ClusterState& state, Instant now) {
  if (!std::exchange(has_refreshed_, true)) first_state_ = state.workloads;
  std::erase_if(balancers_, [&](const auto& one) {
    return now > one.second.reported_at + kRules.report_lifetime;
  });
  std::map<std::string_view, TrafficSummary> listed;
  for (const auto& [name, balancer] : balancers_) {
    for (const Outlier& one : balancer.outliers)
      listed[one.workload].outliers.emplace_back(name, one);
    for (const Outlier& one : balancer.slow) listed[one.workload].slow.emplace_back(name, one);
  }
  std::erase_if(workloads_, [&](const auto& one) {
    const auto& [name, workload] = one;
    const bool is_deleted = !workload.endpoints.empty() && !state.workloads.contains(name);
    return is_deleted || now > workload.counted_at + kTrafficStepsKept * kTrafficStep;
  });
  summaries_ = {};
  failed_canaries_.clear();
  lasting_outliers_.clear();
  for (auto& [name, workload] : workloads_) {
    std::erase_if(workload.endpoints,
                  [&](const auto& one) { return now > one.second.counted_at + kRules.kept_for; });
    extend_history(workload, now);
    TrafficSummary summary = std::move(listed[name]);
    summary.total = workload.total.per_second(now);
    summary.failures = workload.failures.conclude(summary.total, now);
    summary.history = workload.history;
    for (const auto& [id, endpoint] : workload.endpoints)
      summary.endpoints.emplace_hint(summary.endpoints.end(), id, endpoint.tally.per_second(now));
    find_lasting(workload, summary, now);
    summaries_.put(name, std::move(summary));
    const auto record = state.workloads.find(name);
    if (record == state.workloads.end()) continue;
    const auto first = first_state_.find(name);
    const bool is_inherited =
        first != first_state_.end() && first->second.revision == record->second.revision;
    if (std::string why = workload.canary.verdict(record->second, is_inherited, now); !why.empty())
      failed_canaries_[name] = {record->second.revision, std::move(why)};
  }
}

const TrafficTable::EndpointTraffic* TrafficTable::find(const Placement& instance) const {
  const auto workload = workloads_.find(instance.workload);
  if (workload == workloads_.end()) return nullptr;
  const auto endpoint = workload->second.endpoints.find(instance.instance);
  return endpoint == workload->second.endpoints.end() ? nullptr : &endpoint->second;
}

bool TrafficTable::is_answering(const Placement& instance, Instant now) const {
  const EndpointTraffic* endpoint = find(instance);
  return endpoint != nullptr &&
         endpoint->answered_other_node >= now - kTrafficRules.reach.answered_within;
}

bool TrafficTable::awaits_first_answer(const Placement& instance) const {
  const EndpointTraffic* endpoint = find(instance);
  return endpoint != nullptr && endpoint->had_overdue && !endpoint->has_answered;
}

std::optional<bool> TrafficTable::is_served(const std::string& workload, Instant now) const {
  const auto found = workloads_.find(workload);
  if (found == workloads_.end()) return std::nullopt;
  // A failed connection is retried, so an answer may still follow.
  if (found->second.unconnected_since <= now - kTrafficRules.alerts.failing_for) return false;
  if (found->second.answered_at >= now - kRules.kept_for) return true;
  return std::nullopt;
}

double TrafficTable::measure(const std::string& workload, InstanceId instance,
                             std::string_view query) const {
  const auto summary = summaries_.find(workload);
  if (summary == summaries_.end()) return 0;
  const auto own = summary->second.endpoints.find(instance);
  if (instance != 0 && own == summary->second.endpoints.end()) return 0;
  const RequestTally& tally = instance == 0 ? summary->second.total : own->second;
  return query == kTrafficRequests ? tally.received()
         : query == kTrafficErrors ? tally.failure_share()
                                   : tally.mean_seconds();
}

}  // namespace muster::failover
