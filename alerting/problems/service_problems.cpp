// Finds the problems of workloads.
#include <algorithm>
#include <set>

#include "alerting/availability_rules.h"
#include "alerting/problems/problem_list.h"
#include "alerting/rules.h"
#include "base/health/health.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"

namespace muster::alerting {
namespace {

using Kind = HealthCause;

ClusterProblem described(const std::string& name, const WorkloadHealth& health) {
  const auto as = [&](std::string_view kind, std::string title, std::string remedy) {
    return ClusterProblem{.kind = kind, .title = std::move(title), .remedy = std::move(remedy)};
  };
  std::string logs = "`muster logs " + name + "` shows its output";
  if (!health.remedy.empty()) logs.append("; ").append(health.remedy);
  switch (health.cause) {
    case Kind::RolloutFailed:
      return as("workload-rollout-failed", "the rollout of " + name + " failed",
                "`muster rollout revert " + name + "`, or apply a corrected spec");
    case Kind::JobFailed:
      return as("workload-job-failed", "job " + name + " failed",
                "fix the cause, then `muster job start " + name + "`");
    case Kind::CannotStart:
      return as("workload-cannot-start", name + " cannot start",
                "install what is missing on " + health.node + ", or correct the spec");
    case Kind::GivenUp:
      return as("workload-given-up", name + " failed and is not restarted",
                "fix the cause, then `muster restart " + name + "`");
    case Kind::Crashing: return as("workload-crashing", name + " keeps crashing", logs);
    case Kind::Unplaceable:
      return as("workload-unplaceable", "no node can run " + name,
                health.remedy.empty() ? "add a node, or relax its constraints or resources"
                                      : health.remedy);
    case Kind::NoActive:
      return as("workload-inactive", "no instance of " + name + " is active",
                "`muster workloads " + name + "` says what each instance waits for");
    case Kind::FailsClients:
      return as("workload-fails-clients", name + " is ready, but fails its clients",
                "`muster workloads " + name + "` has the figures of each instance; " + logs);
    default: break;
  }
  return as("workload-not-ready", name + " is not ready", logs);
}

class WorkloadProblems {
 public:
  WorkloadProblems(const Situation& situation, ProblemList& list)
      : situation_(situation), list_(list) {}

  void add(const WorkloadRecord& record);
  void add_notes(const WorkloadRecord& record);

 private:
  [[nodiscard]] std::string impact_of(const WorkloadHealth& health) const;
  // Adds the workload to the problem that causes its failure. Returns false if there is no such
  // problem.
  bool add_as_affected(const WorkloadRecord& record, const WorkloadHealth& health);

  const Situation& situation_;
  ProblemList& list_;
};

std::string WorkloadProblems::impact_of(const WorkloadHealth& health) const {
  if (health.wanted == 0) return "";
  return std::to_string(std::min(health.ready, health.wanted)) + " of " +
         std::to_string(health.wanted) + " ready" +
         (situation_.knows_only_itself ? " on " + situation_.self : "");
}

bool WorkloadProblems::add_as_affected(const WorkloadRecord& record, const WorkloadHealth& health) {
  const WorkloadSpec& spec = record.spec;
  ClusterProblem* owner = nullptr;
  std::string note = health.text;
  bool is_down = health.is_down();
  bool is_unknown = false;
  const bool waits = health.cause == Kind::NotReady || health.cause == Kind::NoActive;
  if (situation_.isolation && health.cause == Kind::None && stops_without_quorum(spec) &&
      record.replicas() != 0 &&
      std::ranges::none_of(placements_of(situation_.state, spec.name),
                           [](const Placement* one) { return one->fencing.is_off(); })) {
    if (!situation_.isolation->is_quorum_lost) return false;
    owner = list_.explaining("quorum", "");
    note = "it stops without a quorum";
    is_down = true;
  } else if (situation_.isolation && waits &&
             (health.instance == 0 || lease_of(spec) != Duration{0})) {
    owner = list_.explaining("quorum", "");
    is_unknown = health.instance == 0;
    if (is_unknown) note = "its nodes do not answer " + situation_.self + ", so it may be down";
  } else if (health.parent && (waits || health.cause == Kind::NodeLost)) {
    owner = list_.explaining(health.parent->kind, health.parent->name);
    if (!waits) note = health.obstacle;
  }
  if (owner == nullptr) return false;
  const std::string impact = is_unknown ? "" : impact_of(health);
  owner->affected.push_back(
      {"workload", spec.name, impact + (impact.empty() || note.empty() ? "" : ", ") + note});
  owner->is_outage = owner->is_outage || is_down;
  owner->severity = std::min(owner->severity, is_down ? Severity::Critical : Severity::Warning);
  list_.explain("workload", spec.name, *owner);
  return true;
}

void WorkloadProblems::add(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  const WorkloadHealth health =
      health_of(situation_.state, record, situation_.waits, situation_.now);
  if (add_as_affected(record, health) || health.cause == Kind::None || health.is_expected) return;
  ClusterProblem problem = described(name, health);
  const bool needs_operator = health.cause == Kind::RolloutFailed ||
                              health.cause == Kind::GivenUp || health.cause == Kind::Unplaceable;
  problem.subject = {"workload", name};
  problem.severity = health.is_down() || needs_operator ? Severity::Critical : Severity::Warning;
  problem.impact = impact_of(health);
  problem.cause = health.cause == Kind::Unplaceable ? health.obstacle : health.text;
  problem.output = health.output;
  problem.since = health.since;
  problem.instance = health.instance;
  problem.node = health.node;
  problem.is_outage = health.is_down();
  if (health.cause == Kind::CannotStart && !record.spec.artifacts.empty())
    problem.remedy += "; the path of a file in an archive includes the archive's directories";
  const auto node = situation_.state.nodes.find(health.node);
  if (health.cause == Kind::CannotStart && node != situation_.state.nodes.end() &&
      !node->second.info.takes_workloads)
    problem.remedy =
        "`muster node drain " + health.node + "` moves it, without any data that it has there";
  if (health.planned) {
    problem.severity = Severity::Note;
    problem.title += " during planned downtime";
    problem.is_outage = false;
  }
  const std::string key =
      health.cause == Kind::Unplaceable ? "unplaceable " + health.text : "workload " + name;
  list_.explain("workload", name,
                list_.share(key, std::move(problem), [](const std::string& number) {
                  return "no node can run " + number + " workloads";
                }));
}

void WorkloadProblems::add_notes(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  if (record.unmanaged) {
    list_.add({"workload-unmanaged",
               {"workload", name},
               Severity::Info,
               name + " is not managed",
               "it is neither probed, restarted nor moved",
               "",
               "",
               "`muster manage " + name + "`"});
  }
  if (const Placement* waiting = awaiting_handover(situation_.state, record.spec)) {
    list_.add({.kind = "workload-awaits-address",
               .subject = {"workload", name},
               .severity = Severity::Note,
               .title = name + " waits for its floating IP",
               .cause = waiting->status.address_conflict,
               .remedy = "stop what holds the address there, such as keepalived"});
  }
  const RolloutState roll = state_of(record.roll);
  if (roll == RolloutState::AwaitsPromotion) {
    list_.add({"workload-awaits-promotion",
               {"workload", name},
               Severity::Note,
               "the rollout of " + name + " waits for you",
               "",
               "the canaries are healthy",
               "",
               "`muster rollout promote " + name + "`, or `revert`",
               record.roll.progress_at});
  } else if (record.roll.pause == Pause::Asked) {
    list_.add({"workload-rollout-paused",
               {"workload", name},
               Severity::Note,
               "the rollout of " + name + " is paused",
               "",
               "",
               "",
               "`muster rollout resume " + name + "`, or `revert`",
               record.roll.progress_at});
  }
}

}  // namespace

void add_workloads(const Situation& situation, ProblemList& list) {
  WorkloadProblems problems(situation, list);
  for (const auto& [name, record] : situation.state.workloads) {
    problems.add(record);
    problems.add_notes(record);
  }
}

}  // namespace muster::alerting
