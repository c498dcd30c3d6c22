#include "agent/core/coordinator/client_outages.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/model/instance_index.h"
#include "base/serving/serving.h"
#include "base/traffic_rules.h"

namespace muster::agent {
namespace {

using Evidence = ClientOutages::Evidence;

constexpr const TrafficRules::Alerts& kRules = kTrafficRules.alerts;
constexpr std::chrono::minutes kEndedKept{1};       // until the record has certainly been written
constexpr std::chrono::seconds kReportedWithin{2};  // a request, by its load balancer

// Returns the verdict on one serving instance if none of them can be reached, and otherwise null.
const failover::Unreachable* why_unreachable(const ClusterState& state, const WorkloadSpec& spec,
                                             const Evidence& evidence) {
  const failover::Unreachable* latest = nullptr;
  for (const Placement* one : placements_of(state, spec.name)) {
    if (serving_of(state, spec, *one) != Serving::Yes) continue;
    const auto verdict = evidence.reach.unreachable().find(one->instance);
    if (verdict == evidence.reach.unreachable().end() || !verdict->second.is_cut_off)
      return nullptr;
    if (latest == nullptr || verdict->second.since > latest->since) latest = &verdict->second;
  }
  return latest == nullptr || evidence.serves_clients(spec) ? nullptr : latest;
}

std::optional<WallTime> end_of_unreachable(const ClusterState& state, const WorkloadSpec& spec,
                                           const Outage& period, const Evidence& evidence) {
  const WallAnchor& clock = evidence.clock;
  if (why_unreachable(state, spec, evidence) != nullptr) return std::nullopt;
  // A new coordinator has no verdicts at first.
  const bool is_inherited = period.from < clock.wall_at(evidence.watched_since);
  if (is_inherited && clock.at < evidence.watched_since + kRules.kept_after_election)
    return std::nullopt;
  const Instant reached = evidence.reach.reached_again_at(spec.name);
  return reached != kNever && clock.wall_at(reached) > period.from ? clock.wall_at(reached)
                                                                   : clock.wall;
}

// Silence is no success. But if no request follows a repair, the repair has to count as one.
std::optional<WallTime> end_of_failed_requests(const ClusterState& state,
                                               const WorkloadRecord& record, const Outage& period,
                                               const Evidence& evidence) {
  const WallAnchor& clock = evidence.clock;
  const auto summary = evidence.traffic.find(record.spec.name);
  const failover::RequestFailures failures =
      summary != evidence.traffic.end() ? summary->second.failures : failover::RequestFailures{};
  if (failures.served_since != kNever) return clock.wall_at(failures.served_since);
  if (clock.at < std::max(failures.failed_at, evidence.watched_since) + kRules.failing_for)
    return std::nullopt;
  const WallTime failed_at =
      failures.failed_at == Instant::min() ? period.from : clock.wall_at(failures.failed_at);
  WallTime repaired_at = record.applied_at;
  for (const Placement* one : placements_of(state, record.spec.name)) {
    if (serving_of(state, record.spec, *one) == Serving::Yes)
      repaired_at = std::max(repaired_at, one->ready_at);
  }
  if (repaired_at > failed_at && clock.wall >= repaired_at + kRules.failing_for) return repaired_at;
  return evidence.has_balancer ? std::nullopt : std::optional(clock.wall);
}

std::optional<WallTime> end_of(const ClusterState& state, const std::string& workload,
                               const Outage& period, const Evidence& evidence) {
  const auto record = state.workloads.find(workload);
  if (record == state.workloads.end() || !is_wanted(state, record->second))
    return evidence.clock.wall;
  return period.reason == OutageReason::Unreachable
             ? end_of_unreachable(state, record->second.spec, period, evidence)
             : end_of_failed_requests(state, record->second, period, evidence);
}

}  // namespace

const std::vector<Outage>& ClientOutages::of(const std::string& workload) const {
  static const std::vector<Outage> none;
  const auto found = periods_.find(workload);
  return found == periods_.end() ? none : found->second;
}

WallTime ClientOutages::served_until(const std::string& workload) const {
  const auto found = served_until_.find(workload);
  return found == served_until_.end() ? WallTime{} : found->second;
}

void ClientOutages::follow_successes(const Evidence& evidence) {
  std::erase_if(served_until_,
                [&](const auto& one) { return !evidence.traffic.contains(one.first); });
  for (const auto& [name, summary] : evidence.traffic) {
    if (summary.failures.served_at != Instant::min())
      served_until_[name] = evidence.clock.wall_at(summary.failures.served_at) - kReportedWithin;
  }
}

void ClientOutages::resume(const ClusterState& state) {
  for (const auto& [name, log] : state.outages) {
    if (log.open() != nullptr && log.open()->is_seen_by_clients()) periods_[name] = {*log.open()};
  }
}

void ClientOutages::open(const ClusterState& state, const std::string& workload, Outage period) {
  const std::vector<Outage>& known = of(workload);
  const auto record = state.workloads.find(workload);
  if ((!known.empty() && known.back().is_open()) || record == state.workloads.end() ||
      !is_wanted(state, record->second))
    return;
  if (!known.empty()) period.from = std::max(period.from, known.back().until);
  periods_[workload].push_back(std::move(period));
  changed_.insert(workload);
}

void ClientOutages::follow(const ClusterState& state, const Evidence& evidence) {
  if (!std::exchange(has_resumed_, true)) resume(state);
  follow_successes(evidence);
  const WallAnchor& clock = evidence.clock;
  for (auto& [name, periods] : periods_) {
    Outage& last = periods.back();
    const std::optional<WallTime> end =
        last.is_open() ? end_of(state, name, last, evidence) : std::nullopt;
    if (end) {
      // A long time without any request counts as no downtime, because no client saw a failure.
      const auto failed = failed_at_.extract(name);
      const bool was_idle = failed && *end > failed.mapped() + kTrafficRules.requests.kept_for;
      last.until = std::max(was_idle ? failed.mapped() : *end, last.from);
      changed_.insert(name);
    }
    const Outage* recorded = open_outage(state, name);
    const WallTime oldest = recorded != nullptr ? recorded->from : clock.wall - kEndedKept;
    std::erase_if(periods, [&](const Outage& one) { return !one.is_open() && one.until < oldest; });
  }
  std::erase_if(periods_, [](const auto& one) { return one.second.empty(); });
  for (const auto& [name, summary] : evidence.traffic) {
    const failover::RequestFailures& failures = summary.failures;
    // Old failures must not open a period again that a repair has ended.
    if (failures.most_fail_since == kNever || clock.at >= failures.failed_at + kRules.failing_for)
      continue;
    open(state, name,
         {clock.wall_at(failures.most_fail_since),
          {},
          failover::why_requests_fail(summary.total),
          OutageReason::FailedRequests});
    if (const std::vector<Outage>& known = of(name);
        !known.empty() && known.back().reason == OutageReason::FailedRequests)
      failed_at_[name] = clock.wall_at(failures.failed_at);
  }
  std::set<std::string> suspects;
  for (const auto& [id, verdict] : evidence.reach.unreachable()) {
    const auto instance = state.placements.find(id);
    if (instance != state.placements.end()) suspects.insert(instance->second.workload);
  }
  for (const std::string& name : suspects) {
    const auto record = state.workloads.find(name);
    if (record == state.workloads.end()) continue;
    if (const auto* verdict = why_unreachable(state, record->second.spec, evidence)) {
      open(state, name,
           {clock.wall_at(verdict->since), {}, shortened(verdict->why), OutageReason::Unreachable});
    }
  }
}

}  // namespace muster::agent
