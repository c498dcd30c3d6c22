#include "alerting/problems/problem_list.h"

#include <algorithm>
#include <array>
#include <tuple>

namespace muster::alerting {
namespace {

struct ExplainedAlert {
  std::string_view name;
  std::string_view kind;   // the kind of subject whose problem the alert reports
  std::string_view label;  // the label that names the subject
};
constexpr std::array kExplainedAlerts{
    ExplainedAlert{"BrakeEngaged", "brake", ""},
    ExplainedAlert{"CheckFailed", "check", "check"},
    ExplainedAlert{"CheckUnknown", "check", "check"},
    ExplainedAlert{"CheckWarning", "check", "check"},
    ExplainedAlert{"CoordinatorChanged", "node", "from"},
    ExplainedAlert{"EndpointUnreachable", "workload", "workload"},
    ExplainedAlert{"GroupFailedOver", "workload", "workload"},
    ExplainedAlert{"InstanceTakenOut", "workload", "workload"},
    ExplainedAlert{"JobFailed", "workload", "workload"},
    ExplainedAlert{"MasterRedundancyLost", "node", "node"},
    ExplainedAlert{"NoActiveCopy", "workload", "workload"},
    ExplainedAlert{"NodeFailed", "node", "node"},
    ExplainedAlert{"NodeFlapping", "node", "node"},
    ExplainedAlert{"NodeLeft", "node", "node"},
    ExplainedAlert{"NodeUnhealthy", "node", "node"},
    ExplainedAlert{"NodeUnreachable", "node", "node"},
    ExplainedAlert{"QuorumLost", "quorum", ""},
    ExplainedAlert{"ReceiverFailing", "receiver", "integration"},
    ExplainedAlert{"RolloutFailed", "workload", "workload"},
    ExplainedAlert{"WorkloadDown", "workload", "workload"},
    ExplainedAlert{"WorkloadFailing", "workload", "workload"},
    ExplainedAlert{"WorkloadFlapping", "workload", "workload"},
    ExplainedAlert{"WorkloadGivenUp", "workload", "workload"},
    ExplainedAlert{"WorkloadUnplaceable", "workload", "workload"},
};

ClusterProblem* explanation_of(const Alert& alert, ProblemList& list) {
  if (alert.source != AlertSource::Cluster) return nullptr;
  const std::string_view name = text_in(alert.labels, "alertname");
  if (name == "ComponentFailing") {
    return list.explaining("component", std::string(text_in(alert.labels, "node"))
                                            .append(" ")
                                            .append(text_in(alert.labels, "component")));
  }
  const auto* rule = std::ranges::find(kExplainedAlerts, name, &ExplainedAlert::name);
  return rule == kExplainedAlerts.end()
             ? nullptr
             : list.explaining(rule->kind, text_in(alert.labels, rule->label));
}

// An election is only a note, not a problem. So is an alert that always fires, such as a watchdog.
Severity severity_of(const Alert& alert) {
  const std::string_view severity = text_in(alert.labels, "severity");
  if (severity == "info" || severity == "none" ||
      (alert.source == AlertSource::Cluster &&
       text_in(alert.labels, "alertname") == "CoordinatorChanged"))
    return Severity::Note;
  return severity == "critical" ? Severity::Critical : Severity::Warning;
}

ClusterProblem& add_alert(const Situation::Firing& firing, ProblemList& list) {
  const Alert& alert = *firing.alert;
  const std::string name(text_in(alert.labels, "alertname"));
  const std::string_view summary = text_in(alert.annotations, "summary");
  ClusterProblem problem{"alert-firing",
                         {"alert", std::string(instance_of(alert))},
                         severity_of(alert),
                         shortened(summary.empty() ? name : summary)};
  for (const char* label : {"node", "check", "workload"}) {
    if (alert.labels.contains(label))
      problem.subject = {label, std::string(alert.labels.at(label))};
  }
  if (problem.title.find(problem.subject.name) == std::string::npos &&
      problem.subject.name != text_in(alert.labels, "cluster"))
    problem.impact = name + " on " + problem.subject.name;
  problem.subject.note = problem.title;
  problem.cause = shortened(text_in(alert.annotations, "description"), 2 * kCauseBytesMax);
  problem.output = shortened(text_in(alert.annotations, "output"));
  problem.remedy = "`muster why alert " + firing.id + "` says what led to it";
  const std::string key = "alert " + name + " " + std::string(to_text(problem.severity));
  return list.share(key, std::move(problem),
                    [&](const std::string& number) { return number + " " + name + " alerts"; });
}

}  // namespace

std::string ClusterProblem::id() const {
  std::string text = std::string(kind).append("/").append(subject.name);
  // A subject may have several problems of these kinds.
  const bool by_title = kind.starts_with("part-") || kind.starts_with("alert-");
  return by_title ? text.append("/").append(hex16(fnv1a64(title))) : text;
}

std::string counted(std::size_t number, std::string_view what) {
  return std::to_string(number).append(" ").append(what).append(number == 1 ? "" : "s");
}

ClusterProblem& ProblemList::add(ClusterProblem problem) {
  return problems_.emplace_back(std::move(problem));
}

ClusterProblem& ProblemList::share(const std::string& key, ClusterProblem problem,
                                   const Several& several) {
  auto& [first, subjects] = shared_[key];
  if (problem.subject.note.empty()) problem.subject.note = problem.impact;
  if (++subjects == 1) return *(first = &add(std::move(problem)));
  if (subjects == 2) first->affected.insert(first->affected.begin(), first->subject);
  first->affected.insert(first->affected.begin() + static_cast<std::ptrdiff_t>(subjects - 1),
                         std::move(problem.subject));
  first->title = several(std::to_string(subjects));
  first->impact.clear();
  first->severity = std::min(first->severity, problem.severity);
  first->is_outage = first->is_outage || problem.is_outage;
  first->since = std::min(first->since, problem.since);
  return *first;
}

void ProblemList::explain(std::string_view kind, const std::string& name, ClusterProblem& problem) {
  explaining_.try_emplace({kind, name}, &problem);
}

ClusterProblem* ProblemList::explaining(std::string_view kind, std::string_view name) {
  const auto found = explaining_.find({kind, std::string(name)});
  return found == explaining_.end() ? nullptr : found->second;
}

std::vector<ClusterProblem> ProblemList::take_ranked() {
  std::vector<ClusterProblem> all(std::move_iterator(problems_.begin()),
                                  std::move_iterator(problems_.end()));
  std::ranges::stable_sort(all, {}, [](const ClusterProblem& one) {
    return std::tuple(!one.is_outage, !one.disables_muster, one.severity, one.is_handled,
                      -one.since.time_since_epoch().count());
  });
  return all;
}

void add_alerts(const Situation& situation, ProblemList& list) {
  for (const Situation::Firing& firing : situation.alerts) {
    const Alert& alert = *firing.alert;
    ClusterProblem* problem = explanation_of(alert, list);
    const bool is_explained = problem != nullptr;
    if (!is_explained && firing.is_muted) continue;
    if (!is_explained) problem = &add_alert(firing, list);
    const bool is_handled = firing.is_muted || situation.now < alert.acknowledged_until;
    problem->is_handled = is_handled && (problem->is_handled || problem->alerts.empty());
    problem->alerts.push_back(firing.id);
    if (!firing.is_muted) problem->severity = std::min(problem->severity, severity_of(alert));
    // An alert fires after its problem starts, so an earlier alert start is more accurate than the
    // time in the state.
    if (problem->since == WallTime{} || alert.starts_at < problem->since)
      problem->since = alert.starts_at;
  }
}

std::vector<ClusterProblem> find_problems(const Situation& situation) {
  ProblemList list;
  for (const auto add :
       {add_masters, add_notifications, add_nodes, add_workloads, add_checks, add_alerts})
    add(situation, list);
  return list.take_ranked();
}

}  // namespace muster::alerting
