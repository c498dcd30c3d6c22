#include "alerting/problems/problem_list.h"

#include <algorithm>
#include <tuple>

#include "alerting/builtin_alerts.h"
#include "base/serving/serving.h"

namespace muster::alerting {
namespace {

ClusterProblem* explanation_of(const Alert& alert, ProblemList& list) {
  const BuiltinAlert* builtin = builtin_of(alert);
  if (builtin == nullptr || builtin->incident == BuiltinAlert::Incident::Alone) return nullptr;
  std::string name(text_in(alert.labels, builtin->subject.label));
  if (builtin->subject == BuiltinAlert::kComponent)
    name.insert(0, " ").insert(0, text_in(alert.labels, "node"));
  return list.explaining(builtin->subject.kind, name);
}

// An election is only a note, not a problem. So is an alert that always fires, such as a watchdog.
Severity severity_of(const Alert& alert) {
  const std::string_view severity = text_in(alert.labels, "severity");
  if (severity == "info" || severity == "none" || is_event(alert)) return Severity::Note;
  return severity == "critical" ? Severity::Critical : Severity::Warning;
}

// Returns the subject if the alert fires only in case that fails again.
std::optional<ProblemSubject> recovered_subject(const ClusterState& state, const Alert& alert) {
  const BuiltinAlert* builtin = builtin_of(alert);
  if (builtin == nullptr ||
      (!alert.annotations.contains("held") && builtin->name != "WorkloadDown"))
    return std::nullopt;
  const std::string name(text_in(alert.labels, builtin->subject.label));
  const auto workload = state.workloads.find(name);
  const auto check = state.checks.find(name);
  const bool is_well =
      builtin->subject == BuiltinAlert::kWorkload
          ? workload != state.workloads.end() && !workload->second.spec.job &&
                has_serving_instance(state, workload->second.spec) &&
                !is_down(state, workload->second)
      : builtin->subject == BuiltinAlert::kCheck
          ? check != state.checks.end() && check->second.state == CheckState::Passing
          : builtin->name == "NodeFailed";
  return is_well ? std::optional(ProblemSubject{builtin->subject.kind, name}) : std::nullopt;
}

void add_recovered(const ProblemSubject& subject, const Situation::Firing& firing,
                   ProblemList& list) {
  const std::string what = std::string(subject.kind) + " " + subject.name;
  ClusterProblem& note = list.share(
      "recovered",
      {"alert-held", subject, Severity::Note, what + " has recovered", "",
       "the all-clear waits for a while, in case of another failure"},
      [](const std::string& number) { return number + " alerts are kept open after a recovery"; });
  note.alerts.push_back(firing.id);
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
  const char* cause = alert.annotations.contains("cause") ? "cause" : "description";
  problem.cause = shortened(text_in(alert.annotations, cause), 2 * kCauseBytesMax);
  problem.output = shortened(text_in(alert.annotations, "output"));
  problem.remedy = shortened(text_in(alert.annotations, "remedy"));
  if (problem.remedy.empty())
    problem.remedy = "`muster why alert " + firing.id + "` says what led to it";
  // Different units, which the label `name` holds, fail for different reasons.
  const std::string unit(text_in(alert.labels, "name"));
  const std::string what = name + " alerts" + (unit.empty() ? "" : " for " + unit);
  const std::string key = "alert " + what + " " + std::string(to_text(problem.severity));
  return list.share(key, std::move(problem),
                    [&](const std::string& number) { return number + " " + what; });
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
    if (const auto subject =
            is_explained ? std::nullopt : recovered_subject(situation.state, alert)) {
      add_recovered(*subject, firing, list);
      continue;
    }
    if (!is_explained) problem = &add_alert(firing, list);
    const bool is_handled = firing.is_muted || situation.now < alert.acknowledged_until;
    problem->is_handled = is_handled && (problem->is_handled || problem->alerts.empty());
    problem->alerts.push_back(firing.id);
    if (!firing.is_muted) problem->severity = std::min(problem->severity, severity_of(alert));
    // An alert fires after its problem starts, so an earlier alert start is more accurate than the
    // time in the state. But a node's alert may have been held since an earlier failure.
    if (problem->since == WallTime{} ||
        (alert.starts_at < problem->since && problem->kind != "node-failed"))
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
