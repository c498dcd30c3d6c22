#include "alerting/problems/incidents.h"

#include <algorithm>
#include <array>
#include <utility>

#include "alerting/problems/causes.h"
#include "alerting/rules.h"
#include "base/model/instance_index.h"
#include "base/quantity.h"

namespace muster::alerting {
namespace {

constexpr std::string_view kHeld = "held";  // an annotation name

// These alerts keep firing while their workload is down.
constexpr std::array<std::string_view, 9> kOfWorkload{
    "AddressConflict", "JobFailed",       "NoActiveCopy",    "ProbeBlind",         "RolloutFailed",
    "WorkloadDown",    "WorkloadFailing", "WorkloadGivenUp", "WorkloadUnplaceable"};
// These alerts keep firing while their node is down. NodeFailed does the same through its own rule,
// unless BrakeEngaged replaces it before any notification was sent.
constexpr std::array<std::string_view, 3> kOfNode{"NodeRenewalOverdue", "NodeUnhealthy",
                                                  "NodeUnreachable"};
constexpr std::array<std::string_view, 2> kOfCheck{"CheckFailed", "CheckWarning"};

template <std::size_t N>
bool is_among(const Labels& labels, const std::array<std::string_view, N>& names) {
  return std::ranges::count(names, text_in(labels, "alertname")) != 0;
}

template <class Map>
const auto* subject_in(const Map& all, const Labels& labels, std::string_view label) {
  const auto found = all.find(text_in(labels, label));
  return found == all.end() ? nullptr : &found->second;
}

// A warning counts as recovery from a failure. An unknown result does not.
bool has_check_recovered(const ClusterState& state, const Labels& labels) {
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
  return level <= (text_in(labels, "alertname") == "CheckFailed" ? CheckState::Warning
                                                                 : CheckState::Passing);
}

bool is_unrecovered_apart_from_workloads(const ClusterState& state, const Labels& labels) {
  if (is_among(labels, kOfCheck)) return !has_check_recovered(state, labels);
  const NodeRecord* node =
      is_among(labels, kOfNode) ? subject_in(state.nodes, labels, "node") : nullptr;
  return node != nullptr && node->state != NodeState::Alive;
}

bool is_served_again(const ClusterState& state, const Labels& labels) {
  const WorkloadRecord* workload = subject_in(state.workloads, labels, "workload");
  return workload != nullptr && is_served(state, *workload);
}

// Whether the alert's workload is unmanaged and still down. `muster unmanage` does not count as
// recovery.
bool is_left_down(const ClusterState& state, const Labels& labels) {
  const WorkloadRecord* workload = subject_in(state.workloads, labels, "workload");
  return workload != nullptr && workload->unmanaged && !workload->spec.job &&
         !is_served(state, *workload);
}

// Returns the key by which a new alert is matched with a recorded one. For a check, the key has
// only the alert name, check and node, so that an alert whose other labels or severity have changed
// replaces the previous alert.
std::string identity_of(const Labels& labels) {
  if (!is_among(labels, kOfCheck)) return fingerprint(labels);
  std::string identity;
  for (const char* name : {"alertname", "check", "node"})
    identity.append(text_in(labels, name)).append("\n");
  return identity;
}

const AlertRecord* record_firing(const ClusterState& state, const Alert& alert) {
  const auto found = state.alerts.find(fingerprint(alert.labels));
  return found == state.alerts.end() || found->second.over ? nullptr : &found->second;
}

// Sets the incident annotation of the alerts about node failures. Returns the incident of each
// failed node.
std::map<std::string, std::string> name_failures(const ClusterState& state,
                                                 std::vector<Alert>& alerts) {
  std::vector<Alert*> failures;
  for (Alert& alert : alerts) {
    const std::string_view name = text_in(alert.labels, "alertname");
    if (name == "NodeFailed" || name == "BrakeEngaged") failures.push_back(&alert);
  }
  std::ranges::stable_sort(failures, {}, &Alert::starts_at);
  std::map<std::string, std::string> incidents;
  std::string incident;
  WallTime last{};
  for (Alert* alert : failures) {
    const std::string node(text_in(alert->labels, "node"));
    const AlertRecord* record = record_firing(state, *alert);
    if (record != nullptr && record->annotations.contains(kIncident)) {
      incident = record->annotations.at(kIncident);
    } else if (incident.empty() || alert->starts_at - last > kFailTogetherWithin) {
      incident = "loss of nodes at " + utc_text(alert->starts_at);
    }
    last = alert->starts_at;
    alert->annotations.set(kIncident, incident);
    if (!node.empty()) incidents[node] = incident;
    if (text_in(alert->labels, "alertname") != "BrakeEngaged" || !state.brake) continue;
    for (const NodeName& braked_node : state.brake->nodes) incidents.emplace(braked_node, incident);
  }
  return incidents;
}

// Returns the node whose failure has just caused the group to fail over, or an empty name.
NodeName failed_member(const ClusterState& state, const Alert& alert) {
  const std::string workload(text_in(alert.labels, "workload"));
  for (const Placement* instance : placements_of(state, workload)) {
    const auto node = state.nodes.find(instance->node);
    if (instance->lost && node != state.nodes.end() &&
        std::chrono::abs(alert.starts_at - node->second.since) < std::chrono::minutes(2))
      return instance->node;
  }
  return {};
}

// Sets the incident annotation of an alert about a workload that is down. An outage is a separate
// incident, even while an earlier alert about the workload is firing.
void name_outage(const ClusterState& state, const WorkloadCause& cause, Alert& alert) {
  const AlertRecord* record = record_firing(state, alert);
  if (record != nullptr && record->annotations.contains(kIncident)) {
    alert.annotations.set(kIncident, record->annotations.at(kIncident));
  } else if (record == nullptr && cause.is_down) {
    alert.annotations.set(kIncident, std::string(text_in(alert.labels, "severity"))
                                         .append(" outage of ")
                                         .append(text_in(alert.labels, "workload"))
                                         .append(" at " + utc_text(cause.since)));
  }
}

// Takes the cause, output and incident from the alert's record. Returns false if the alert is not
// recorded as firing yet.
bool keep_explanation(const ClusterState& state, Alert& alert) {
  const AlertRecord* record = record_firing(state, alert);
  for (const std::string_view name :
       std::array<std::string_view, 3>{"cause", "output", kIncident}) {
    if (record != nullptr && record->annotations.contains(name))
      alert.annotations.set(name, record->annotations.at(name));
  }
  return record != nullptr;
}

// Returns the node whose failure is the cause, or an empty name.
NodeName explain_workload(const ClusterState& state, const WorkloadCause& cause, Alert& alert) {
  if (cause.kind != WorkloadCause::Kind::None) {
    alert.annotations.set("cause", cause.text);
    alert.annotations.erase("output");
    if (!cause.output.empty()) alert.annotations.set("output", cause.output);
    return cause.kind == WorkloadCause::Kind::NodeLost ? cause.node : NodeName();
  }
  keep_explanation(state, alert);  // no cause is visible between two crashes
  return {};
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
  const std::map<std::string, std::string> incidents = name_failures(state, alerts);
  std::map<const WorkloadRecord*, WorkloadCause> causes;
  const std::size_t period = seconds_between_refreshes(state, alerts);
  const auto second = static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::seconds(1));
  for (Alert& alert : alerts) {
    const std::string name(text_in(alert.labels, "alertname"));
    const WorkloadRecord* workload = subject_in(state.workloads, alert.labels, "workload");
    const CheckRecord* check = subject_in(state.checks, alert.labels, "check");
    const NodeName node(text_in(alert.labels, "node"));
    NodeName failed;
    if (check != nullptr) {
      alert.annotations.set("cause", find_cause(*check, is_per_node(check->spec) ? node : ""));
    } else if (name == "NodeFailed") {
      alert.annotations.set("cause", kNodeSilentText);
    } else if (name == "MasterRedundancyLost" || name == "NodeFlapping") {
      failed = node;
    } else if (name == "CoordinatorChanged") {
      // This alert may fire before NodeFailed. It then stays separate, because a warning must not
      // open the incident of a node failure.
      const AlertRecord* record = record_firing(state, alert);
      if (record == nullptr || record->annotations.contains(kIncident))
        failed = text_in(alert.labels, "from");
    } else if (name == "GroupFailedOver") {
      failed = failed_member(state, alert);
    } else if (workload != nullptr && is_among(alert.labels, kOfWorkload) &&
               name != "AddressConflict" && name != "ProbeBlind") {
      const bool is_due = (fnv1a64(workload->spec.name) + second) % period == 0;
      if (!is_due && keep_explanation(state, alert)) continue;
      const auto [cause, is_new] = causes.try_emplace(workload);
      if (is_new) cause->second = find_cause(state, *workload, context.waits, now);
      failed = explain_workload(state, cause->second, alert);
      name_outage(state, cause->second, alert);
    }
    if (const auto incident = incidents.find(failed); incident != incidents.end())
      alert.annotations.set(kIncident, incident->second);
  }
}

}  // namespace

bool awaits_recovery(const ClusterState& state, const AlertRecord& record) {
  if (record.annotations.contains(kHeld)) return true;
  if (!is_among(record.labels, kOfWorkload))
    return is_unrecovered_apart_from_workloads(state, record.labels);
  const WorkloadRecord* workload = subject_in(state.workloads, record.labels, "workload");
  return workload != nullptr && is_wanted(state, *workload) && !is_served(state, *workload);
}

void Incidents::complete(const ClusterState& state, const AvailabilityRules& availability,
                         const AvailabilityContext& context, WallTime now,
                         std::vector<Alert>& alerts) {
  state.alerts.changes_since(records_, [&](const auto* was, const auto* is) {
    if (was != nullptr) firing_.erase(was->first);
    if (is != nullptr && !is->second.over && is->second.source == AlertSource::Cluster)
      firing_.insert(is->first);
  });
  records_ = state.alerts;
  std::vector<std::string> found;
  found.reserve(alerts.size());
  for (const Alert& alert : alerts) found.push_back(identity_of(alert.labels));
  std::ranges::sort(found);
  for (const std::string& id : firing_) {
    const AlertRecord& record = records_.at(id);
    if (std::ranges::binary_search(found, identity_of(record.labels))) continue;
    const bool is_of_workload = is_among(record.labels, kOfWorkload);
    const std::string workload(text_in(record.labels, "workload"));
    const bool stays = is_of_workload
                           ? availability.is_down(workload) || is_left_down(state, record.labels)
                           : is_unrecovered_apart_from_workloads(state, record.labels);
    // Do not hold an alert whose workload recovered before the first notification.
    if (!stays ||
        (is_of_workload && record.notifications.empty() && is_served_again(state, record.labels)))
      continue;
    Alert& alert = alerts.emplace_back(alert_of(record));
    alert.annotations.set(kHeld, "no recovery has been seen yet");
    if (is_of_workload) {  // the original texts are no longer true
      alert.annotations.set("summary", "workload " + workload + " has not recovered");
      alert.annotations.erase("description");
    }
    alert.muted = !muted_by(state, alert.labels).empty();
  }
  explain(state, context, now, alerts);
}

}  // namespace muster::alerting
