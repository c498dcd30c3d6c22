#include "alerting/problems/incidents.h"

#include <algorithm>
#include <utility>

#include "alerting/outage_series.h"
#include "alerting/problems/incident_names.h"
#include "alerting/rules.h"
#include "base/health/check_dependencies.h"
#include "base/health/health.h"

namespace muster::alerting {
namespace {

constexpr std::string_view kHeld = "held";  // an annotation name
constexpr std::size_t kWorkloadsNamedMax = 5;

// Whether the alert is about this kind of subject, and keeps firing until that has recovered.
bool waits_for(const Labels& labels, const BuiltinAlert::Subject& subject) {
  const BuiltinAlert* builtin = find_builtin(text_in(labels, "alertname"));
  return builtin != nullptr && builtin->subject == subject &&
         builtin->recovery == BuiltinAlert::Recovery::WithSubject;
}

template <class Map>
const auto* subject_in(const Map& all, const Labels& labels, std::string_view label) {
  const auto found = all.find(text_in(labels, label));
  return found == all.end() ? nullptr : &found->second;
}

// A warning counts as recovery from a failure. An unknown result does not.
bool has_check_recovered(const ClusterState& state, const Labels& labels, WallTime now) {
  const CheckRecord* check = subject_in(state.checks, labels, "check");
  if (check == nullptr || is_in_maintenance(state, check->spec)) return true;
  CheckState level = check->state;
  if (const std::string_view node = text_in(labels, "node");
      is_per_node(check->spec) && !node.empty()) {
    const auto vote = std::ranges::find(check->votes, node, &CheckVote::node);
    const bool has_no_checker = level == CheckState::Unknown && check->votes.empty();
    if (vote == check->votes.end() && !(has_no_checker && state.nodes.contains(node))) return true;
    if (vote != check->votes.end()) level = vote->state;
  }
  if (text_in(labels, "alertname") != "CheckFailed") return level == CheckState::Passing;
  return level <= CheckState::Warning && (is_per_node(check->spec) || !may_fail_again(*check, now));
}

bool is_unrecovered(const ClusterState& state, const AlertRecord& record, WallTime now) {
  const Labels& labels = record.labels;
  if (waits_for(labels, BuiltinAlert::kCheck)) return !has_check_recovered(state, labels, now);
  if (waits_for(labels, BuiltinAlert::kNode)) {
    const NodeRecord* node = subject_in(state.nodes, labels, "node");
    return node != nullptr && node->state != NodeState::Alive;
  }
  const WorkloadRecord* workload = subject_in(state.workloads, labels, "workload");
  if (workload == nullptr || !waits_for(labels, BuiltinAlert::kWorkload)) return false;
  // There is no all-clear to hold back if nobody was notified.
  return record.notifications.empty() && !workload->unmanaged
             ? is_down(state, *workload)
             : !has_recovered(state, *workload, now);
}

// An all-clear repeats the alert's last texts. They must not read as if the node had returned, so
// the alert ends only when it has recorded these.
std::optional<Alert> about_forgotten_node(const ClusterState& state, const AlertRecord& record) {
  const std::string node(text_in(record.labels, "node"));
  if (text_in(record.labels, "alertname") != "NodeFailed" || state.nodes.contains(node))
    return std::nullopt;
  const std::string summary = "node " + node + " has not returned, and was forgotten";
  if (text_in(record.annotations, "summary") == summary) return std::nullopt;
  Alert alert = alert_of(record);
  alert.annotations.set("summary", summary);
  alert.muted = !muted_by(state, alert.labels).empty();
  return alert;
}

// After planned downtime, the traces of the work need time to pass. WorkloadDown does not wait,
// because it leaves that time out itself.
bool may_stem_from_downtime(const ClusterState& state, const Alert& alert, WallTime now) {
  const OutageLog* log = subject_in(state.outages, alert.labels, "workload");
  if (log == nullptr || log->planned.empty() || !waits_for(alert.labels, BuiltinAlert::kWorkload) ||
      text_in(alert.labels, "alertname") == "WorkloadDown" ||
      record_firing(state, alert) != nullptr)
    return false;
  return std::ranges::any_of(log->planned, [&](const TimeSpan& span) {
    return span.from <= now && now - span.until < kLoopSettledAfter;
  });
}

// Returns the key by which a new alert is matched with a recorded one. For a check, the key has
// only the alert name, check and node, so that an alert whose other labels or severity have changed
// replaces the previous alert.
std::string identity_of(const Labels& labels) {
  if (!waits_for(labels, BuiltinAlert::kCheck)) return fingerprint(labels);
  std::string identity;
  for (const char* name : {"alertname", "check", "node"})
    identity.append(text_in(labels, name)).append("\n");
  return identity;
}

// Takes the cause and output from the alert's record. Returns false if the alert is not recorded as
// firing yet.
bool keep_explanation(const ClusterState& state, Alert& alert) {
  const AlertRecord* record = record_firing(state, alert);
  for (const std::string_view name : {"cause", "output"}) {
    if (record != nullptr && record->annotations.contains(name))
      alert.annotations.set(name, record->annotations.at(name));
  }
  return record != nullptr;
}

void explain_workload(const ClusterState& state, const WorkloadHealth& health, Alert& alert) {
  if (health.cause == HealthCause::None)  // no cause is visible between two crashes
    return void(keep_explanation(state, alert));
  const bool serves_short = !health.is_down() && health.ready != 0 &&
                            health.ready < health.wanted &&
                            text_in(alert.labels, "alertname") == "WorkloadUnplaceable";
  alert.annotations.set("cause", serves_short ? "it serves with " + std::to_string(health.ready) +
                                                    " of " + std::to_string(health.wanted) +
                                                    " instances; " + health.text
                                              : health.text);
  alert.annotations.erase("output");
  if (!health.output.empty()) alert.annotations.set("output", health.output);
}

// Finding a cause reads all instances of the workload. In a large cluster, each evaluation
// therefore refreshes only some of the firing alerts. All are refreshed within the returned number
// of seconds.
std::size_t seconds_between_refreshes(const ClusterState& state, const std::vector<Alert>& alerts) {
  constexpr std::size_t kInstancesReadAtOnce = 5000;
  std::size_t instances = 0;
  for (const Alert& alert : alerts) {
    if (const WorkloadRecord* workload = subject_in(state.workloads, alert.labels, "workload"))
      instances += workload->spec.on_every_node ? state.nodes.size() : workload->replicas();
  }
  return 1 + instances / kInstancesReadAtOnce;
}

void explain(const ClusterState& state, const AvailabilityContext& context, WallTime now,
             std::vector<Alert>& alerts) {
  std::map<const WorkloadRecord*, WorkloadHealth> causes;
  const std::size_t period = seconds_between_refreshes(state, alerts);
  const auto second = static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::seconds(1));
  for (Alert& alert : alerts) {
    const BuiltinAlert* builtin = builtin_of(alert);
    const WorkloadRecord* workload = subject_in(state.workloads, alert.labels, "workload");
    const CheckRecord* check = subject_in(state.checks, alert.labels, "check");
    const NodeName node(text_in(alert.labels, "node"));
    if (check != nullptr) {
      std::vector<std::string> behind;
      for (const WorkloadRecord* one : workloads_behind(state, *check))
        behind.push_back(one->spec.name);
      if (!behind.empty())
        alert.annotations.set("workloads", first_of(behind, kWorkloadsNamedMax, ", "));
      if (check->state == CheckState::Passing && keep_explanation(state, alert)) continue;
      alert.annotations.set("cause", cause_text(*check, is_per_node(check->spec) ? node : ""));
    } else if (builtin == nullptr) {
      continue;
    } else if (builtin->name == "NodeFailed") {
      alert.annotations.set("cause", kNodeSilentText);
    } else if (workload != nullptr && builtin->incident == BuiltinAlert::Incident::OfOutage) {
      const bool is_due = (fnv1a64(workload->spec.name) + second) % period == 0;
      if (!is_due && keep_explanation(state, alert)) continue;
      const auto [cause, is_new] = causes.try_emplace(workload);
      if (is_new) cause->second = health_of(state, *workload, context.waits, now);
      explain_workload(state, cause->second, alert);
    }
  }
}

}  // namespace

bool awaits_recovery(const ClusterState& state, const AlertRecord& record, WallTime now) {
  return record.annotations.contains(kHeld) || is_unrecovered(state, record, now);
}

// Nodes and their own checks have no record of outages. One that has failed again soon after its
// all-clear must stay well for twice as long as it did then.
bool Incidents::may_relapse(const ClusterState& state, const std::string& id,
                            const AlertRecord& record, WallTime now) {
  const std::string_view name = text_in(record.labels, "alertname");
  if ((name != "NodeFailed" &&
       (name != "CheckFailed" || subject_in(state.checks, record.labels, "check") == nullptr)) ||
      subject_in(state.nodes, record.labels, "node") == nullptr)
    return false;
  Relapse& last = relapses_[id];
  if (last.well_since == WallTime{}) last.well_since = now;
  const WallTime::duration pause = record.starts_at - last.ended_at;
  if (pause >= WallTime::duration{0} && pause <= kRecursWithin &&
      std::chrono::abs(now - last.well_since) <
          std::min<WallTime::duration>(2 * pause, kRecursWithin))
    return true;
  if (last.well_since - record.starts_at >= kPersonWaits) last.ended_at = now;
  return false;
}

void Incidents::complete(const ClusterState& state, const AvailabilityContext& context,
                         WallTime now, std::vector<Alert>& alerts) {
  state.alerts.changes_since(records_, [&](const auto* was, const auto* is) {
    if (was != nullptr) firing_.erase(was->first);
    if (is != nullptr && !is->second.over && is->second.source == AlertSource::Cluster)
      firing_.insert(is->first);
  });
  records_ = state.alerts;
  std::erase_if(relapses_, [&](const auto& one) {
    return !firing_.contains(one.first) &&
           std::chrono::abs(now - one.second.ended_at) > 2 * kRecursWithin;
  });
  std::erase_if(alerts, [&](const Alert& one) { return may_stem_from_downtime(state, one, now); });
  std::vector<std::string> found;
  found.reserve(alerts.size());
  for (const Alert& alert : alerts) found.push_back(identity_of(alert.labels));
  std::ranges::sort(found);
  for (const std::string& id : firing_) {
    const AlertRecord& record = records_.at(id);
    const bool is_found = std::ranges::binary_search(found, identity_of(record.labels));
    const bool is_unwell = is_found || is_unrecovered(state, record, now);
    if (is_unwell && relapses_.contains(id)) relapses_[id].well_since = {};
    if (is_found) continue;
    if (std::optional<Alert> last = about_forgotten_node(state, record))
      alerts.push_back(std::move(*last));
    if (!is_unwell && !may_relapse(state, id, record, now)) continue;
    Alert& alert = alerts.emplace_back(alert_of(record));
    alert.annotations.set(kHeld, "no recovery has been seen yet");
    if (waits_for(record.labels,
                  BuiltinAlert::kWorkload)) {  // the original texts are no longer true
      const std::string workload(text_in(record.labels, "workload"));
      alert.annotations.set("summary", "workload " + workload + " has been failing");
      alert.annotations.erase("description");
    }
    alert.muted = !muted_by(state, alert.labels).empty();
  }
  explain(state, context, now, alerts);
  name_incidents(state, context, now, alerts);
}

}  // namespace muster::alerting
