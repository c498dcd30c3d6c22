// Finds the problems of workloads.
#include <algorithm>
#include <set>

#include "alerting/availability_rules.h"
#include "alerting/problems/causes.h"
#include "alerting/problems/problem_list.h"
#include "alerting/rules.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/policy/data_location.h"

namespace muster::alerting {
namespace {

using Kind = WorkloadCause::Kind;

// How long a planned step may leave a workload with too few instances, or with none.
constexpr std::chrono::seconds kPlannedShortageMax{30};
constexpr std::chrono::seconds kPlannedOutageMax{15};

ClusterProblem described(const std::string& name, const WorkloadCause& cause) {
  const auto as = [&](std::string_view kind, std::string title, std::string remedy) {
    return ClusterProblem{.kind = kind, .title = std::move(title), .remedy = std::move(remedy)};
  };
  std::string logs = "`muster logs " + name + "` shows its output";
  if (!cause.remedy.empty()) logs.append("; ").append(cause.remedy);
  switch (cause.kind) {
    case Kind::RolloutFailed:
      return as("workload-rollout-failed", "the rollout of " + name + " failed",
                "`muster rollout revert " + name + "`, or apply a corrected spec");
    case Kind::JobFailed:
      return as("workload-job-failed", "job " + name + " failed",
                "fix the cause, then `muster job start " + name + "`");
    case Kind::CannotStart:
      return as("workload-cannot-start", name + " cannot start",
                "install what is missing on " + cause.node + ", or correct the spec");
    case Kind::GivenUp:
      return as("workload-given-up", name + " failed and is not restarted",
                "fix the cause, then `muster restart " + name + "`");
    case Kind::Crashing: return as("workload-crashing", name + " keeps crashing", logs);
    case Kind::Unplaceable:
      return as("workload-unplaceable", "no node can run " + name,
                cause.remedy.empty() ? "add a node, or relax its constraints or resources"
                                     : cause.remedy);
    case Kind::NoActive:
      return as("workload-inactive", "no instance of " + name + " is active",
                "`muster workloads " + name + "` says what each instance waits for");
    case Kind::FailsClients:
      return as("workload-fails-clients", name + " is ready, but fails its clients",
                "`muster workloads " + name + "` has the figures of each instance; " + logs);
    case Kind::None:
    case Kind::NodeLost:
    case Kind::NotReady: break;
  }
  return as("workload-not-ready", name + " is not ready", logs);
}

bool is_in_downtime(const ClusterState& state, const std::string& workload, WallTime now) {
  const auto log = state.outages.find(workload);
  return log != state.outages.end() &&
         std::ranges::any_of(log->second.planned, [&](const TimeSpan& one) {
           return one.from <= now && now < one.until;
         });
}

class WorkloadProblems {
 public:
  WorkloadProblems(const Situation& situation, ProblemList& list)
      : situation_(situation),
        list_(list),
        maintained_(nodes_in_maintenance(situation.state, situation.now)) {}

  void add(const WorkloadRecord& record);
  void add_notes(const WorkloadRecord& record);

 private:
  [[nodiscard]] bool is_planned(const WorkloadCause& cause) const;
  [[nodiscard]] std::string impact_of(const WorkloadCause& cause) const;
  // Adds the workload to the problem that causes its failure. Returns false if there is no such
  // problem.
  bool add_as_affected(const WorkloadRecord& record, const WorkloadCause& cause);

  const Situation& situation_;
  ProblemList& list_;
  std::size_t maintained_;
};

bool WorkloadProblems::is_planned(const WorkloadCause& cause) const {
  const bool lacks_only_maintained =
      maintained_ != 0 && !cause.is_down && cause.ready + maintained_ >= cause.wanted;
  if (lacks_only_maintained && cause.kind == Kind::Unplaceable) return true;
  if (!cause.may_be_planned) return false;
  return (lacks_only_maintained && cause.instance == 0) ||
         situation_.now - cause.since < (cause.is_down ? kPlannedOutageMax : kPlannedShortageMax);
}

std::string WorkloadProblems::impact_of(const WorkloadCause& cause) const {
  if (cause.wanted == 0) return "";
  return std::to_string(std::min(cause.ready, cause.wanted)) + " of " +
         std::to_string(cause.wanted) + " ready" +
         (situation_.knows_only_itself ? " on " + situation_.self : "");
}

bool WorkloadProblems::add_as_affected(const WorkloadRecord& record, const WorkloadCause& cause) {
  const WorkloadSpec& spec = record.spec;
  ClusterProblem* owner = nullptr;
  std::string note = cause.text;
  bool is_down = cause.is_down;
  bool is_unknown = false;
  const bool waits = cause.kind == Kind::NotReady || cause.kind == Kind::NoActive;
  if (situation_.isolation && cause.kind == Kind::None && stops_without_quorum(spec) &&
      record.replicas() != 0 &&
      std::ranges::none_of(placements_of(situation_.state, spec.name),
                           [](const Placement* one) { return one->fencing.is_off(); })) {
    if (!situation_.isolation->is_quorum_lost) return false;
    owner = list_.explaining("quorum", "");
    note = "it stops without a quorum";
    is_down = true;
  } else if (situation_.isolation && waits &&
             (cause.instance == 0 || lease_of(spec) != Duration{0})) {
    owner = list_.explaining("quorum", "");
    is_unknown = cause.instance == 0;
    if (is_unknown) note = "its nodes do not answer " + situation_.self + ", so it may be down";
  } else if (cause.kind == Kind::NodeLost) {
    owner = list_.explaining("node", cause.node);
    note = cause.obstacle;
  } else if (waits && cause.is_unreachable) {
    owner = list_.explaining("node", cause.node);
  }
  if (owner == nullptr) return false;
  const std::string impact = is_unknown ? "" : impact_of(cause);
  owner->affected.push_back(
      {"workload", spec.name, impact + (impact.empty() || note.empty() ? "" : ", ") + note});
  owner->is_outage = owner->is_outage || is_down;
  owner->severity = std::min(owner->severity, is_down ? Severity::Critical : Severity::Warning);
  list_.explain("workload", spec.name, *owner);
  return true;
}

void WorkloadProblems::add(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  const WorkloadCause cause =
      find_cause(situation_.state, record, situation_.waits, situation_.now);
  if (add_as_affected(record, cause) || cause.kind == Kind::None || is_planned(cause)) return;
  ClusterProblem problem = described(name, cause);
  const bool needs_operator = cause.kind == Kind::RolloutFailed || cause.kind == Kind::GivenUp ||
                              cause.kind == Kind::Unplaceable;
  problem.subject = {"workload", name};
  problem.severity = cause.is_down || needs_operator ? Severity::Critical : Severity::Warning;
  problem.impact = impact_of(cause);
  problem.cause = cause.kind == Kind::Unplaceable ? cause.obstacle : cause.text;
  problem.output = cause.output;
  problem.since = cause.since;
  problem.instance = cause.instance;
  problem.node = cause.node;
  problem.is_outage = cause.is_down;
  if (cause.kind == Kind::CannotStart && !record.spec.artifacts.empty())
    problem.remedy += "; the path of a file in an archive includes the archive's directories";
  const auto node = situation_.state.nodes.find(cause.node);
  if (cause.kind == Kind::CannotStart && node != situation_.state.nodes.end() &&
      !node->second.info.takes_workloads)
    problem.remedy =
        "`muster node drain " + cause.node + "` moves it, without any data that it has there";
  const bool waits_for_node =
      cause.kind == Kind::Unplaceable && waits_by_plan(situation_.state, record, situation_.now);
  if (waits_for_node || is_in_downtime(situation_.state, name, situation_.now)) {
    problem.severity = Severity::Note;
    problem.title += " during planned downtime";
    problem.is_outage = false;
  }
  const std::string key =
      cause.kind == Kind::Unplaceable ? "unplaceable " + cause.text : "workload " + name;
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
