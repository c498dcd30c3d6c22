#include "alerting/problems/component_alerts.h"

#include "alerting/problems/components.h"
#include "alerting/rules.h"

namespace muster::alerting {
namespace {

constexpr std::chrono::seconds kBrokenFor{10};  // a port may be briefly in use during boot
constexpr std::chrono::minutes kRefusingFor{1};
constexpr std::chrono::seconds kReceiversReadEvery{5};

}  // namespace

void ComponentAlerts::add_components(const ClusterState& state, const std::string& cluster,
                                     WallTime now, std::vector<Alert>& alerts) const {
  std::size_t count = 0;
  for (const NodeName& name : faulty_) {
    const NodeRecord& node = nodes_.at(name);
    for (const ComponentFault& fault : node.faults) {
      const Component& component = component_named(fault.component);
      if (component.severity > Severity::Warning || now < fault.since + kBrokenFor) continue;
      if (count++ == kAlertsOfRuleMax) return;
      Alert& alert = alerts.emplace_back();
      alert.labels = {{"alertname", "ComponentFailing"},
                      {"severity", to_text(component.severity)},
                      {"cluster", cluster},
                      {"node", name},
                      {"component", fault.component}};
      if (!node.info.zone.empty()) alert.labels.set("zone", node.info.zone);
      const std::string title(component.title);
      alert.annotations = {
          {"summary", std::string(title).append(" on ").append(name)},
          {"cause", std::string(title).append(": ").append(fault.trouble)},
          {"description", std::string(fault.trouble).append("; ").append(component.remedy)}};
      // No service is affected yet, so one pager incident for all nodes is enough.
      if (component.severity == Severity::Warning) alert.annotations.set(kIncident, title);
      alert.starts_at = fault.since + kBrokenFor;
      alert.muted = !muted_by(state, alert.labels).empty();
    }
  }
}

void ComponentAlerts::evaluate(const ClusterState& state, const std::string& cluster,
                               const AlertingConfig& config, const WholeMatch& whole_match,
                               WallTime now, std::vector<Alert>& alerts) {
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    if (was != nullptr) faulty_.erase(was->first);
    if (is != nullptr && !is->second.faults.empty()) faulty_.insert(is->first);
  });
  nodes_ = state.nodes;
  add_components(state, cluster, now, alerts);
  if (std::chrono::abs(now - receivers_at_) >= kReceiversReadEvery) {
    receivers_at_ = now;
    receivers_ = find_failing_receivers(state, config, whole_match);
  }
  for (const auto& [integration, one] : receivers_) {
    if (now < one.since + kRefusingFor) continue;
    Alert& alert = alerts.emplace_back();
    alert.labels = builtin_labels("ReceiverFailing", cluster, integration);
    alert.annotations = {
        {"summary", "notifications to " + one.receiver + " fail"},
        {"description", std::string(integration).append(": ").append(one.problem)}};
    alert.starts_at = now;
  }
}

}  // namespace muster::alerting
