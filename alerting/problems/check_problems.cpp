// Finds the problems of checks.
#include <algorithm>
#include <map>
#include <vector>

#include "alerting/availability_rules.h"
#include "alerting/problems/problem_list.h"
#include "alerting/rules.h"
#include "base/health/check_dependencies.h"
#include "base/health/health.h"

namespace muster::alerting {
namespace {

constexpr std::size_t kNodesNamedMax = 3;

// The checks that explain a check's failure, by name. Each has the nodes on which it does, or none
// if it explains the whole failure.
using Causes = std::map<std::string, std::vector<NodeName>>;

std::string note_of(const std::vector<NodeName>& nodes) {
  std::string note = "depends on it";
  if (nodes.size() > kNodesNamedMax) return note + " on " + counted(nodes.size(), "node");
  for (const NodeName& node : nodes)
    note.append(node == nodes.front() ? " on " : ", ").append(node);
  return note;
}

class CheckProblems {
 public:
  CheckProblems(const Situation& situation, ProblemList& list)
      : situation_(situation), list_(list) {}

  void add(const CheckRecord& record);
  void add_dependents();

 private:
  // Returns false unless a workload behind the check, or the node that it probes, is down.
  bool add_to_cause(const CheckRecord& record);
  void add_per_node(const CheckRecord& record);
  void add_own(const CheckRecord& record);
  [[nodiscard]] const CheckRecord* cause_of(const CheckRecord& record, const CheckVote* vote) const;

  const Situation& situation_;
  ProblemList& list_;
  std::map<std::string, Causes> dependents_;  // by check
};

// A warning means that the target answers, so no outage explains it.
const CheckRecord* CheckProblems::cause_of(const CheckRecord& record, const CheckVote* vote) const {
  if ((vote != nullptr ? vote->state : record.state) == CheckState::Warning) return nullptr;
  return explaining_check(situation_.state, situation_.check_observations, record, vote);
}

void CheckProblems::add(const CheckRecord& record) {
  if (add_to_cause(record)) return;
  if (is_per_node(record.spec) && !record.votes.empty() && !record.spec.depends_on.empty())
    return add_per_node(record);
  const CheckRecord* cause = cause_of(record, nullptr);
  if (cause == nullptr) return add_own(record);
  dependents_[record.spec.name].try_emplace(cause->spec.name);
}

bool CheckProblems::add_to_cause(const CheckRecord& record) {
  const auto parent = health_of(situation_.state, record, situation_.now).parent;
  ClusterProblem* problem = parent ? list_.explaining(parent->kind, parent->name) : nullptr;
  if (problem == nullptr) return false;
  problem->affected.push_back({"check", record.spec.name, shortened(cause_text(record))});
  list_.explain("check", record.spec.name, *problem);
  return true;
}

// The nodes on which no dependency explains the result make up the check's own problem.
void CheckProblems::add_per_node(const CheckRecord& record) {
  CheckRecord own = record;
  own.votes.clear();
  own.state = CheckState::Passing;
  Causes causes;
  for (const CheckVote& vote : record.votes) {
    if (vote.absent) continue;
    if (const CheckRecord* cause = cause_of(record, &vote)) {
      causes[cause->spec.name].push_back(vote.node);
    } else {
      own.votes.push_back(vote);
      own.state = std::max(own.state, vote.state);
    }
  }
  if (causes.empty()) return add_own(record);
  if (causes.size() == 1 && own.votes.empty()) causes.begin()->second.clear();
  dependents_[record.spec.name] = std::move(causes);
  own.failing_since = {};
  for (const CheckVote& vote : own.votes) {
    if (vote.failing_since == WallTime{}) continue;
    if (own.failing_since == WallTime{} || vote.failing_since < own.failing_since)
      own.failing_since = vote.failing_since;
  }
  if (!own.votes.empty()) add_own(own);
}

void CheckProblems::add_own(const CheckRecord& record) {
  const CheckSpec& spec = record.spec;
  const SubjectHealth health = health_of(situation_.state, record, situation_.now);
  const bool fails = health.cause == HealthCause::CheckFails;
  const bool warns = health.cause == HealthCause::CheckWarns;
  const bool is_down = health.state == HealthState::Down;
  const auto nodes =
      static_cast<std::size_t>(std::ranges::count_if(record.votes, [&](const CheckVote& vote) {
        return !vote.absent && vote.state == record.state;
      }));
  if (nodes == 0 && !record.votes.empty() && !fails) {  // the check's nodes are down
    if (ClusterProblem* owner = list_.explaining("node", record.votes.front().node))
      list_.explain("check", spec.name, *owner);
    if (is_per_node(spec)) return;
  }
  ClusterProblem problem{.kind = fails   ? "check-failing"
                                 : warns ? "check-warning"
                                         : "check-unknown",
                         .subject = {"check", spec.name}};
  problem.title = "check " + spec.name +
                  (fails   ? " is failing"
                   : warns ? " has a warning"
                           : " cannot be run");
  if (health.planned)
    problem.title += is_within(record.planned, situation_.now)
                         ? " during planned downtime"
                         : " after planned downtime, until its next result";
  if (is_down && spec.severity == "critical") problem.severity = Severity::Critical;
  if (health.planned || spec.severity == "info") problem.severity = Severity::Note;
  if (nodes != 0) problem.impact = "on " + counted(nodes, "node");
  if (is_down && !fails) problem.impact = "it was failing, and has not passed since";
  problem.cause = cause_text(record);
  if (const std::string target = shortened(target_of(spec.probe)); !target.empty())
    problem.remedy = "look at " + target + "; ";
  problem.remedy += "`muster checks " + spec.name + "` shows what each node saw";
  problem.since = health.since;
  list_.explain("check", spec.name, list_.add(std::move(problem)));
}

void CheckProblems::add_dependents() {
  for (const auto& [name, causes] : dependents_) {
    for (const auto& [cause, nodes] : causes) {
      const std::string* root = &cause;
      while (list_.explaining("check", *root) == nullptr && dependents_.contains(*root))
        root = &dependents_.at(*root).begin()->first;
      ClusterProblem* problem = list_.explaining("check", *root);
      if (problem == nullptr) continue;
      problem->affected.push_back({"check", name, note_of(nodes)});
      list_.explain("check", name, *problem);
    }
  }
}

}  // namespace

void add_checks(const Situation& situation, ProblemList& list) {
  CheckProblems problems(situation, list);
  for (const auto& [name, record] : situation.state.checks) {
    if (record.has_result() && record.state != CheckState::Passing &&
        !is_in_maintenance(situation.state, record.spec))
      problems.add(record);
  }
  problems.add_dependents();
}

}  // namespace muster::alerting
