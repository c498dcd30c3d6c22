#include "agent/core/coordinator/outage_finder.h"

#include <algorithm>
#include <utility>

#include "alerting/availability_rules.h"
#include "alerting/builtin_alerts.h"
#include "base/health/health.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/serving/serving.h"
#include "failover/leases/lease.h"
#include "failover/placement/instances.h"

namespace muster::agent {
namespace {

constexpr std::size_t kInstancesReadAtOnce = 10'000;  // a few milliseconds of work
constexpr std::size_t kCostOfWorkload = 10;           // measured in instances
constexpr WallTime kOngoing = WallTime::max();

const std::vector<Outage>& gaps_of(const InstanceStatus& status) {
  static const std::vector<Outage> none;
  return status.failures ? status.failures->gaps : none;
}

std::string cause_on(const Placement& instance, const std::string& why) {
  return shortened("instance " + std::to_string(instance.instance) + " on " + instance.node + ": " +
                   why);
}

bool shows_failure(const Placement& instance) {
  return is_failing(instance) || !instance.status.probe.empty();
}

bool is_stopped_in_order(const ClusterState& state, const Placement& instance) {
  const auto node = state.nodes.find(instance.node);
  if (node == state.nodes.end() || node->second.state == NodeState::Failed) return false;
  return instance.wanted == Wanted::Stop || instance.hands_over || node->second.shutdown_notice ||
         node->second.state == NodeState::Left;
}

// Returns a new outage for a workload that was down when it was scaled to 0 or became unmanaged,
// and that should run again.
std::optional<Outage> resumed_outage(const ClusterState& state, const WorkloadRecord& record,
                                     WallTime now) {
  const std::string& name = record.spec.name;
  if (!state.outages.contains(name) || has_serving_instance(state, record.spec))
    return std::nullopt;
  for (const Placement* one : placements_of(state, name)) {
    const InstanceStatus& status = one->status;
    if (shows_failure(*one))
      return Outage{now, {}, cause_on(*one, status.probe.empty() ? status.why : status.probe)};
  }
  return std::nullopt;
}

// Returns the outage that the workload's first service ends, if WorkloadDown fired meanwhile. A
// shorter wait is an ordinary start.
std::optional<Outage> late_first_start(const ClusterState& state, const WorkloadSpec& spec,
                                       const std::string& cluster) {
  if (state.outages.contains(spec.name) || !has_serving_instance(state, spec)) return std::nullopt;
  const auto found =
      state.alerts.find(fingerprint(alerting::builtin_labels("WorkloadDown", cluster, spec.name)));
  if (found == state.alerts.end() || found->second.over) return std::nullopt;
  const AlertRecord& alert = found->second;
  if (alert.source != AlertSource::Cluster) return std::nullopt;
  const std::string cause =
      "it had not served yet: " + std::string(text_in(alert.annotations, "description"));
  return Outage{alert.starts_at - kDownFor, {}, shortened(cause)};
}

}  // namespace

// The periods in which one instance served, by the coordinator's clock.
class OutageFinder::Timeline {
 public:
  Timeline(const WorkloadSpec& spec, const Placement& instance, const Evidence& evidence)
      : spec_(spec),
        instance_(instance),
        evidence_(evidence),
        ahead_(evidence.clock_ahead(instance.node)) {
    const InstanceStatus& status = instance.status;
    const bool serves = serving_of(spec, status) == Serving::Yes;
    if (status.first_served_at == WallTime{}) {  // it never served
      if (serves) periods_.push_back({std::min(instance.ready_at, evidence.now)});
      return;
    }
    periods_.push_back({corrected(status.first_served_at)});
    for (const Outage& gap : gaps_of(status)) {
      periods_.back().until = corrected(gap.from);
      periods_.back().ended_by = cause_on(instance, gap.cause);
      if (!gap.is_open()) periods_.push_back({corrected(gap.until)});
    }
    if (!serves) end_ongoing(evidence.now, cause_on(instance, "it was stopped"));
  }

  [[nodiscard]] WallTime corrected(WallTime by_agent) const {
    return std::min(std::max(by_agent - ahead_, instance_.placed_at), evidence_.now);
  }

  // Ends the ongoing period and returns its end, or kOngoing if no period was ongoing.
  WallTime end_ongoing(WallTime at, std::string cause) {
    if (periods_.empty() || periods_.back().until != kOngoing) return kOngoing;
    Period& last = periods_.back();
    last = {last.from, std::max(last.from, std::min(at, evidence_.now)), std::move(cause)};
    return last.until;
  }

  // Like end_ongoing(), for an instance whose agent has lost its history. Without a coordinator,
  // the instance may have been paused long before its node went down.
  WallTime end_with_node(WallTime at, std::string cause) {
    // The instance may have served again since its agent reported the stop.
    const WallTime stopped = evidence_.stopped_serving(instance_);
    if (stopped < at && !periods_.empty() && stopped > periods_.back().from)
      return end_ongoing(stopped,
                         "it stopped serving while there was no coordinator; then " + cause);
    const WallTime unattended = evidence_.unattended_since(instance_.node);
    if (!alerting::stops_without_quorum(spec_) || unattended == kOngoing ||
        at <= unattended + lease_time())
      return end_ongoing(at, std::move(cause));
    return end_ongoing(unattended + lease_time(),
                       "no coordinator renewed its lease; then " + cause);
  }

  // Like end_ongoing(), if the instance is unreachable. `not_after` is a known upper bound of the
  // end.
  WallTime end_if_unreachable(const ClusterState& state, WallTime not_after) {
    if (!is_due_to_node(serving_of(state, spec_, instance_))) return kOngoing;
    const NodeName& name = instance_.node;
    const auto found = state.nodes.find(name);
    const WallTime silent = evidence_.silent_since(name);
    if (found == state.nodes.end() || instance_.lost) {
      const bool has_left = found != state.nodes.end() && found->second.state == NodeState::Left;
      if (found != state.nodes.end()) not_after = std::min(not_after, found->second.since);
      return end_with_node(std::min(silent, not_after),
                           "node " + name + (has_left ? " was shut down" : " failed"));
    }
    if (const NodeCondition* link = link_condition(found->second, spec_))
      return end_ongoing(not_after, shortened("node " + name + ": " + link->text));
    return end_ongoing(std::min(silent + lease_time(), not_after),
                       "node " + name + " was cut off from the coordinator");
  }

  // Removes the time in which the instance's node or link was down. The instance served no client
  // then, whatever its agent reports.
  void exclude_absence(const ClusterState& state, WallTime down_from) {
    const auto node = state.nodes.find(instance_.node);
    if (node == state.nodes.end() || node->second.state != NodeState::Alive) return;
    const WallTime back = std::max(node->second.since,
                                   spec_.floating_address ? node->second.recovered_at : WallTime{});
    if (back <= down_from) return;
    exclude(periods_, {down_from, back});
  }

  void add_to(std::vector<Period>& all, const ClusterState& state) {
    // The instance's record says only how its last period ended.
    if (!periods_.empty() && periods_.back().until != kOngoing &&
        is_stopped_in_order(state, instance_))
      periods_.back().reason = OutageReason::PlannedStop;
    all.insert(all.end(), periods_.begin(), periods_.end());
  }

 private:
  [[nodiscard]] WallTime::duration lease_time() const {
    return std::chrono::floor<WallTime::duration>(
        failover::LeaseTimes{instance_.lease}.terminate());
  }

  const WorkloadSpec& spec_;
  const Placement& instance_;
  const Evidence& evidence_;
  WallTime::duration ahead_;
  std::vector<Period> periods_;
};

void OutageFinder::exclude(std::vector<Period>& periods, const Outage& outage) {
  for (Period& one : std::exchange(periods, {})) {
    if (one.until <= outage.from) {
      periods.push_back(std::move(one));
      continue;
    }
    if (one.from < outage.from)
      periods.push_back({one.from, outage.from, outage.cause, outage.reason});
    if (outage.is_open() || one.until <= outage.until) continue;
    one.from = std::max(one.from, outage.until);
    periods.push_back(std::move(one));
  }
}

void OutageFinder::follow_instance(const ClusterState& state, const Placement* was,
                                   const Placement* is, const Evidence& evidence) {
  const std::string& name = (is != nullptr ? is : was)->workload;
  const auto record = state.workloads.find(name);
  if (record == state.workloads.end() || record->second.spec.job) return;
  const WorkloadSpec& spec = record->second.spec;
  const auto serves = [&](const ClusterState& in, const Placement* one) {
    return one != nullptr && serving_of(in, spec, *one) == Serving::Yes;
  };
  const auto note = [&](WallTime at) { pending_[name].from = std::min(pending_[name].from, at); };
  const bool is_first = serves(state, is) && !state.outages.contains(name);
  if (is_first || open_outage(state, name) != nullptr || (is != nullptr && shows_failure(*is)))
    note(kOngoing);
  const bool has_stopped = serves(*before_, was) && !serves(state, is);
  if (is != nullptr && (has_stopped || is->status.failures)) {
    Timeline timeline(spec, *is, evidence);
    for (const Outage& gap : gaps_of(is->status)) {
      if (was == nullptr || std::ranges::count(gaps_of(was->status), gap) == 0)
        note(timeline.corrected(gap.from));
    }
    if (has_stopped) note(std::min(timeline.end_if_unreachable(state, kOngoing), evidence.now));
  }
  if (was == nullptr) return;
  const WallTime first = was->status.first_served_at;
  // The agent has restarted and lost the instance's history.
  const bool is_replaced =
      is != nullptr && first != WallTime{} && first != is->status.first_served_at;
  if (is != nullptr && !is_replaced && !(has_stopped && first == WallTime{})) return;
  Timeline former(spec, *was, evidence);
  WallTime end = former.end_if_unreachable(*before_, kOngoing);
  if (end == kOngoing && is != nullptr && !is_replaced) {
    end = former.end_if_unreachable(state, kOngoing);
    if (end == kOngoing && !is_due_to_node(serving_of(state, spec, *is)))
      end = former.end_ongoing(evidence.now, cause_on(*is, is->status.why));
  }
  if (end == kOngoing) {
    std::string cause = cause_on(*was, "it ended while its agent or its node was down");
    end = is_replaced ? former.end_with_node(evidence.absent_since(was->node), std::move(cause))
                      : former.end_ongoing(evidence.silent_since(was->node), std::move(cause));
  }
  note(serves(*before_, was) ? end : kOngoing);
  former.add_to(pending_[name].former, *before_);
}

void OutageFinder::follow(const ClusterState& state, const Evidence& evidence) {
  const auto placement_in = [](const auto* entry) {
    return entry != nullptr ? &entry->second : nullptr;
  };
  state.placements.changes_since(before_->placements, [&](const auto* was, const auto* is) {
    follow_instance(state, placement_in(was), placement_in(is), evidence);
  });
  state.nodes.changes_since(before_->nodes, [&](const auto* was, const auto* is) {
    if (was == nullptr || is == nullptr ||
        (was->second.cut_off == is->second.cut_off &&
         was->second.conditions == is->second.conditions))
      return;
    for (const Placement* one : placements_on(state, is->first)) {
      const auto known = before_->placements.find(one->instance);
      if (known != before_->placements.end()) follow_instance(state, &known->second, one, evidence);
    }
  });
  state.workloads.changes_since(before_->workloads, [&](const auto* was, const auto* is) {
    if (is == nullptr) covered_until_.erase(was->first);
    // An agent may report a stop during that time only when the instance starts again.
    if (is != nullptr && was != nullptr && was->second.unmanaged && !is->second.unmanaged)
      covered_until_[is->first] = evidence.now;
    if (is != nullptr && state.outages.contains(is->first)) pending_[is->first];
  });
  before_->nodes = state.nodes;
  before_->workloads = state.workloads;
  before_->placements = state.placements;
}

std::vector<Outage> OutageFinder::outages_of(const ClusterState& state,
                                             const WorkloadRecord& record, Pending pending,
                                             const ClientOutages& clients,
                                             const Evidence& evidence) {
  const std::string& name = record.spec.name;
  const std::vector<Outage>& seen_by_clients = clients.of(name);
  const Outage* open = open_outage(state, name);
  const WallTime open_from = open != nullptr ? open->from : kOngoing;
  const auto covered = covered_until_.find(name);
  if (covered != covered_until_.end()) pending.from = std::max(pending.from, covered->second);
  for (const Period& one : pending.former)
    covered_until_[name] = std::max(covered_until_[name], one.until);
  Outage next{std::min(pending.from, open_from), {}, open != nullptr ? open->cause : ""};
  if (next.from == kOngoing)
    next = late_first_start(state, record.spec, evidence.cluster).value_or(next);
  if (next.from == kOngoing) next = resumed_outage(state, record, evidence.now).value_or(next);
  if (next.from == kOngoing) return {};
  if (!is_wanted(state, record)) {
    if (open == nullptr) return {};
    return {{open->from, std::max(evidence.now, open->from), open->cause, open->reason}};
  }
  std::vector<Period> periods = std::move(pending.former);
  for (const Placement* one : placements_of(state, name)) {
    Timeline timeline(record.spec, *one, evidence);
    timeline.end_if_unreachable(state, open_from);
    timeline.exclude_absence(state, open_from);
    timeline.add_to(periods, state);
  }
  for (const Outage& one : seen_by_clients) exclude(periods, one);
  std::ranges::sort(periods, {}, &Period::from);
  std::vector<Outage> outages;
  for (Period& period : periods) {
    if (period.from > next.from)
      outages.push_back({next.from, period.from, next.cause, next.reason});
    if (period.until < next.from) {
      if (next.cause.empty()) next.cause = std::move(period.ended_by);
      continue;
    }
    next.from = period.until;
    next.reason = period.reason;
    if (!period.ended_by.empty()) next.cause = std::move(period.ended_by);
  }
  if (next.from != kOngoing) {
    // An instance may answer its clients from its first failed probe until it is unready.
    const WallTime served_until = clients.served_until(name);
    if (open == nullptr && next.reason == OutageReason::Failure && served_until > next.from)
      covered_until_[name] = next.from = served_until;
    outages.push_back(std::move(next));
  }
  const bool clients_fail = !seen_by_clients.empty() && seen_by_clients.back().is_open();
  for (Outage& one : outages) {
    // A failed instance is stopped in order too when it is replaced.
    if (one.from == open_from) one.reason = open->reason;
    if (one.is_open() && one.is_seen_by_clients()) one.reason = OutageReason::Failure;
    if (one.is_open() && clients_fail) {  // the next coordinator must wait for a success too
      one.reason = seen_by_clients.back().reason;
      one.cause = seen_by_clients.back().cause;
    }
    if (one.cause.empty()) one.cause = "its last instances ended while there was no coordinator";
  }
  const std::size_t surplus = outages.size() - std::min(outages.size(), kOutagesMax);
  outages.erase(outages.begin(), outages.begin() + static_cast<std::ptrdiff_t>(surplus));
  return outages;
}

std::vector<CommandBody> OutageFinder::take_changes(const ClusterState& applied,
                                                    const ClusterState& next,
                                                    ClientOutages& clients,
                                                    const Evidence& evidence) {
  std::set<std::string> changed = clients.take_changed();
  if (!before_) {
    before_.emplace();
    before_->nodes = applied.nodes;
    before_->workloads = applied.workloads;
    before_->placements = applied.placements;
    for (const auto& [name, record] : applied.workloads) {
      if (record.spec.job) continue;
      if (!applied.outages.contains(name) || open_outage(applied, name) != nullptr) pending_[name];
    }
    for (const auto& [name, periods] : clients.all()) changed.insert(name);
  }
  for (const std::string& name : changed) {
    WallTime& from = pending_[name].from;
    if (!clients.of(name).empty()) from = std::min(from, clients.of(name).back().from);
  }
  follow(next, evidence);
  std::vector<CommandBody> commands;
  RecordOutages command;
  for (std::size_t read = 0; !pending_.empty() && read < kInstancesReadAtOnce;) {
    auto entry = pending_.extract(pending_.begin());
    const auto record = next.workloads.find(entry.key());
    if (record == next.workloads.end()) continue;
    read += kCostOfWorkload + placements_of(next, entry.key()).size();
    std::vector<Outage> found =
        outages_of(next, record->second, std::move(entry.mapped()), clients, evidence);
    const auto known = next.outages.find(entry.key());
    const OutageLog before = known != next.outages.end() ? known->second : OutageLog{};
    OutageLog after = before;
    after.merge(found, kOutagesMax);
    // The first record of a workload starts the measurement of its uptime.
    const bool is_first =
        known == next.outages.end() && has_serving_instance(next, record->second.spec);
    if (after != before || is_first)
      command.found.push_back({std::move(entry.key()), std::move(found)});
    if (command.found.size() == kOutageLogsAtOnceMax)
      commands.emplace_back(std::exchange(command, {}));
  }
  if (!command.found.empty()) commands.emplace_back(std::move(command));
  return commands;
}

}  // namespace muster::agent
