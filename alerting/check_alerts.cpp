#include "alerting/check_alerts.h"

#include <map>

#include "alerting/availability_rules.h"
#include "alerting/outage_series.h"
#include "alerting/rules.h"
#include "base/health/check_dependencies.h"

namespace muster::alerting {
namespace {

Alert check_alert_of(CheckState state, const std::string& cluster, const std::string& severity,
                     WallTime since) {
  Alert alert;
  const char* name = state == CheckState::Failing   ? "CheckFailed"
                     : state == CheckState::Warning ? "CheckWarning"
                                                    : "CheckUnknown";
  const bool uses_spec_severity = state == CheckState::Failing || severity == "info";
  alert.labels = {{"alertname", name},
                  {"severity", uses_spec_severity ? severity : "warning"},
                  {"cluster", cluster}};
  alert.starts_at = since;
  return alert;
}

std::string vote_text(const CheckVote& vote) {
  return vote.node + ": " + std::string(to_text(vote.state)) +
         (vote.message.empty() ? "" : ": " + vote.message) +
         (vote.action.empty() ? "" : " (" + vote.action + ")");
}

// `vote` is one node's result, or null for the check as a whole.
Alert alert_of_check(const ClusterState& state, const std::string& cluster,
                     const CheckRecord& record, const CheckVote* vote, WallTime now) {
  const CheckSpec& spec = record.spec;
  const CheckCondition condition = condition_of(record, now, vote);
  const CheckState level = condition.state;
  // Earlier outages of the series count towards a person's wait. An alert that is already firing
  // keeps its original start time.
  const bool adds_up = level == CheckState::Failing && !is_per_node(spec);
  const WallTime since =
      adds_up ? std::min(condition.since, now - series_of(record, now).down_for) : condition.since;
  Alert alert = check_alert_of(level, cluster, spec.severity, since);
  for (const auto& [name, value] : spec.labels) alert.labels.set(name, value);
  alert.labels.set("check", spec.name);
  if (!spec.workload.empty()) alert.labels.set("workload", spec.workload);
  std::string summary = "check " + spec.name +
                        (level == CheckState::Failing   ? " is failing"
                         : level == CheckState::Warning ? " has a warning"
                                                        : " cannot be made");
  std::string description;
  if (vote != nullptr) {
    alert.labels.set("node", vote->node);
    const auto node = state.nodes.find(vote->node);
    if (node != state.nodes.end() && !node->second.info.zone.empty())
      alert.labels.set("zone", node->second.info.zone);
    summary += " on " + vote->node;
    description = vote_text(*vote);
  }
  for (std::size_t i = 0;
       vote == nullptr && i < std::min<std::size_t>(record.votes.size(), kCheckersMax); ++i)
    description += (i == 0 ? "" : "; ") + vote_text(record.votes[i]);
  alert.annotations = {{"summary", summary},
                       {"description", description.empty() ? record.reason : description}};
  if (const std::string target = target_of(spec.probe);
      !target.empty() && target.size() <= kCheckMessageBytesMax)
    alert.annotations.set("target", target);
  alert.muted = !muted_by(state, alert.labels).empty();
  return alert;
}

}  // namespace

void CheckAlerts::evaluate(const ClusterState& state, const std::string& cluster, WallTime now,
                           std::vector<Alert>& alerts, const CheckObservations& observations) {
  state.checks.changes_since(checks_, [&](const auto* was, const auto* is) {
    if (was != nullptr) not_passing_.erase(was->first);
    if (is != nullptr && is->second.has_result() && is->second.state != CheckState::Passing)
      not_passing_.insert(is->first);
  });
  checks_ = state.checks;
  std::map<CheckState, std::size_t> counts;
  for (const std::string& name : not_passing_) {
    const CheckRecord& record = checks_.at(name);
    if (is_in_maintenance(state, record.spec)) continue;
    const auto add = [&](const CheckVote* vote) {
      const CheckCondition condition = condition_of(record, now, vote);
      const CheckState level = condition.state;
      // In planned downtime no alert starts. A silenced one would be sent when the silence ends.
      const bool waits =
          condition.is_planned || (!record.spec.depends_on.empty() &&
                                   waits_for_dependency(state, observations, record, vote, now));
      if (waits &&
          record_firing(state, alert_of_check(state, cluster, record, vote, now)) == nullptr)
        return;
      const std::size_t before = counts[level]++;
      if (before < kAlertsOfRuleMax)
        alerts.push_back(alert_of_check(state, cluster, record, vote, now));
      if (before != kAlertsOfRuleMax) return;
      alerts.emplace_back(check_alert_of(level, cluster, "critical", record.since)).annotations = {
          {"summary",
           "more checks are " +
               std::string(level == CheckState::Warning ? "in warning" : to_text(level))},
          {"cause", "there are too many for an alert each"},
          {"description", "`muster checks` lists them"}};
    };
    if (!is_per_node(record.spec) || record.votes.empty()) {
      add(nullptr);
      continue;
    }
    for (const CheckVote& vote : record.votes) {
      if (!vote.absent && vote.state != CheckState::Passing) add(&vote);
    }
  }
}

}  // namespace muster::alerting
