#include "alerting/problems/incident_names.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "alerting/builtin_alerts.h"
#include "alerting/outage_series.h"
#include "base/health/check_dependencies.h"
#include "base/model/instance_index.h"
#include "base/quantity.h"
#include "base/serving/serving.h"

namespace muster::alerting {
namespace {

constexpr std::size_t kDependenciesFollowedMax = 256;
constexpr const char* kFailedNodes = "failed nodes";

// Something whose trouble may have caused an alert.
struct Origin {
  std::string name;  // such as "workload db"
  WallTime since{};
  WallTime::duration joins_within = kRecursWithin;  // an alert about it that began earlier
};
using Origins = std::vector<Origin>;  // the alert's own subject first, the most distant cause last

class IncidentNames {
 public:
  IncidentNames(const ClusterState& state, const AvailabilityContext& context, WallTime now)
      : state_(state), context_(context), now_(now) {}

  // Lets later alerts with one of these origins join the incident.
  void add(const Origins& origins, const std::string& incident, WallTime starts_at);
  [[nodiscard]] std::string choose(const Origins& origins, WallTime starts_at) const;
  // `is_new` also looks for a failed node, which reads all instances of the workloads.
  [[nodiscard]] Origins origins_of(const Alert& alert, const BuiltinAlert& builtin,
                                   bool is_new) const;

 private:
  struct Open {
    std::string incident;
    WallTime starts_at{};  // of the newest alert
  };
  void add_node(const NodeName& name, WallTime starts_at, Origins& origins) const;
  void add_failed_node(const NodeRecord& node, WallTime starts_at, Origins& origins) const;
  void add_lost_node(const std::string& workload, WallTime starts_at,
                     WallTime::duration follows_within, Origins& origins) const;
  // Follows `after` and `uses` through the workloads that were down at about that time.
  void add_workloads(std::vector<std::string> names, WallTime since, bool is_new,
                     Origins& origins) const;

  const ClusterState& state_;
  const AvailabilityContext& context_;
  WallTime now_;
  std::map<std::string, Open> open_;  // by Origin::name
  std::set<std::string> taken_;
};

void IncidentNames::add(const Origins& origins, const std::string& incident, WallTime starts_at) {
  taken_.insert(incident);
  for (const Origin& origin : origins) {
    Open& open = open_[origin.name];
    if (open.incident.empty() || starts_at >= open.starts_at) open = {incident, starts_at};
  }
}

// A pager wakes nobody for an alert that joins an open incident. So an alert that has been firing
// for long, and may have been acknowledged and forgotten, does not absorb new trouble.
std::string IncidentNames::choose(const Origins& origins, WallTime starts_at) const {
  const auto incident_with = [&](const Origin& origin) -> const std::string* {
    const auto open = open_.find(origin.name);
    const bool is_recent =
        open != open_.end() && open->second.starts_at >= origin.since - origin.joins_within;
    return is_recent ? &open->second.incident : nullptr;
  };
  // A subject's trouble stays in the incident in which it was first reported.
  if (const std::string* own = incident_with(origins.front())) return *own;
  for (auto origin = origins.rbegin(); origin != origins.rend(); ++origin) {
    if (const std::string* incident = incident_with(*origin)) return *incident;
  }
  const auto is_subject = [](const Origin& origin) { return origin.name != kFailedNodes; };
  const std::string& name = std::ranges::find_last_if(origins, is_subject).front().name;
  return taken_.contains(name) ? name + " at " + utc_text(starts_at) : name;
}

void IncidentNames::add_node(const NodeName& name, WallTime starts_at, Origins& origins) const {
  const auto node = state_.nodes.find(name);
  const bool is_away = node != state_.nodes.end() && node->second.state != NodeState::Alive;
  origins.push_back({node_incident(name), is_away ? node->second.since : starts_at});
}

// The nodes behind the mass-failure brake have no alerts of their own.
void IncidentNames::add_failed_node(const NodeRecord& node, WallTime starts_at,
                                    Origins& origins) const {
  if (state_.brake) origins.push_back({"brake", node.since});
  add_node(node.info.name, starts_at, origins);
}

void IncidentNames::add_lost_node(const std::string& workload, WallTime starts_at,
                                  WallTime::duration follows_within, Origins& origins) const {
  for (const Placement* instance : placements_of(state_, workload)) {
    const auto node = state_.nodes.find(instance->node);
    if (node == state_.nodes.end() || node->second.state != NodeState::Failed ||
        node->second.since - starts_at > kRecursWithin ||
        starts_at - node->second.since > follows_within)
      continue;
    return add_failed_node(node->second, starts_at, origins);
  }
}

void IncidentNames::add_workloads(std::vector<std::string> names, WallTime since, bool is_new,
                                  Origins& origins) const {
  std::set<std::string> seen;
  for (std::size_t i = 0; i < std::min(names.size(), kDependenciesFollowedMax); ++i) {
    const auto record = state_.workloads.find(names[i]);
    if (record == state_.workloads.end() || !seen.insert(names[i]).second) continue;
    const WorkloadSpec& spec = record->second.spec;
    const OutageSeries series = series_of(state_, spec.name, now_);
    const bool had_outage = series.outages != 0 && series.recovered_at >= since;
    const bool is_subject = origins.empty();
    if (is_subject && had_outage) since = std::min(since, series.from);
    const bool came_later = had_outage && series.from > since + kDownFor;
    if (is_subject || (!came_later && (had_outage || is_down(state_, record->second)))) {
      origins.push_back({"workload " + spec.name, had_outage ? series.from : since});
      // A workload that has served on without the node has another reason to be down.
      if (is_new)
        add_lost_node(spec.name, origins.back().since,
                      had_outage ? kFailTogetherWithin : kRecursWithin, origins);
    }
    // A workload whose probe passes may still fail because of its own dependencies.
    names.insert(names.end(), spec.after.begin(), spec.after.end());
    for (const std::string& service : spec.uses) {
      if (!context_.workloads_of_service) continue;
      const std::vector<std::string>& providers = context_.workloads_of_service(state_, service);
      names.insert(names.end(), providers.begin(), providers.end());
    }
  }
}

Origins IncidentNames::origins_of(const Alert& alert, const BuiltinAlert& builtin,
                                  bool is_new) const {
  const std::string subject(text_in(alert.labels, builtin.subject.label));
  Origins origins;
  if (builtin.subject == BuiltinAlert::kBrake) {
    origins.push_back({"brake", alert.starts_at});
  } else if (subject.empty()) {  // it stands for the alerts beyond a limit
    return {};
  } else if (builtin.subject.kind == "node") {
    add_node(subject, alert.starts_at, origins);
  } else if (builtin.subject == BuiltinAlert::kWorkload) {
    add_workloads({subject}, alert.starts_at, is_new, origins);
    if (origins.empty()) origins.push_back({"workload " + subject, alert.starts_at});
    // A workload that has served for long without its dependency has another reason to fail.
    for (Origin& origin : origins) origin.since = std::max(origin.since, origins.front().since);
  } else if (builtin.subject == BuiltinAlert::kCheck) {
    const std::string node(text_in(alert.labels, "node"));
    origins.push_back({"check " + subject + (node.empty() ? "" : " on " + node), alert.starts_at});
    std::vector<std::string> names;
    const NodeRecord* target = nullptr;
    if (const auto check = state_.checks.find(subject); check != state_.checks.end()) {
      for (const WorkloadRecord* one : workloads_behind(state_, check->second))
        names.push_back(one->spec.name);
      if (is_new) target = failed_target_of(state_, check->second.spec);
    }
    add_workloads(std::move(names), alert.starts_at, is_new, origins);
    if (target != nullptr) add_failed_node(*target, alert.starts_at, origins);
  }
  // An election comes before the failure that caused it is known.
  const bool may_have_failed = builtin.subject == BuiltinAlert::kFormerCoordinator &&
                               context_.unheard_since.contains(subject);
  if (builtin.name == "NodeFailed" || builtin.subject == BuiltinAlert::kBrake || may_have_failed)
    origins.push_back({kFailedNodes, alert.starts_at, kFailTogetherWithin});
  return origins;
}

}  // namespace

void name_incidents(const ClusterState& state, const AvailabilityContext& context, WallTime now,
                    std::vector<Alert>& alerts) {
  std::vector<std::pair<const AlertRecord*, const BuiltinAlert*>> recorded;
  std::vector<std::pair<Alert*, const BuiltinAlert*>> fresh;
  for (Alert& alert : alerts) {
    const BuiltinAlert* builtin = builtin_of(alert);
    if (builtin == nullptr || builtin->incident == BuiltinAlert::Incident::Alone) continue;
    // An alert that returns while its all-clear is owed keeps its incident, or that would stay
    // open.
    const auto known = state.alerts.find(fingerprint(alert.labels));
    if (known == state.alerts.end() ||
        (known->second.over && known->second.notifications.empty())) {
      fresh.emplace_back(&alert, builtin);
      continue;
    }
    const AlertRecord* record = &known->second;
    if (record->annotations.contains(kIncident))
      alert.annotations.set(kIncident, record->annotations.at(kIncident));
    recorded.emplace_back(record, builtin);
  }
  if (fresh.empty()) return;
  IncidentNames names(state, context, now);
  for (const auto& [record, builtin] : recorded) {
    const Alert alert = alert_of(*record);
    names.add(names.origins_of(alert, *builtin, false), incident_of(alert), alert.starts_at);
  }
  // Causes come before their effects.
  std::ranges::stable_sort(fresh, {}, [](const auto& one) {
    const std::string_view kind = one.second->subject.kind;
    return std::tuple(kind == "check", kind == "workload", one.first->starts_at);
  });
  for (const auto& [alert, builtin] : fresh) {
    const Origins origins = names.origins_of(*alert, *builtin, true);
    if (origins.empty()) continue;
    const std::string incident = names.choose(origins, alert->starts_at);
    alert->annotations.set(kIncident, incident);
    names.add(origins, incident, alert->starts_at);
  }
}

}  // namespace muster::alerting
