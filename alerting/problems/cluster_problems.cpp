// The problems of muster itself: its masters, the mass-failure brake, receivers and silences.
#include <algorithm>
#include <set>

#include "alerting/problems/failing_receivers.h"
#include "alerting/problems/problem_list.h"
#include "base/health/health.h"
#include "base/quantity.h"

namespace muster::alerting {
namespace {

constexpr const char* kCorrectMasters =
    "list the current addresses under `masters` in muster.yaml, and restart the agent";

void explain_moves(const Situation& situation, ClusterProblem& problem) {
  for (const Situation::Voter& voter : situation.voters) {
    if (!voter.is_alive || voter.name == situation.self || voter.gossiped_rpc == voter.rpc)
      continue;
    problem.cause = "master " + voter.name + " has moved from " + voter.rpc.text() + " to " +
                    voter.gossiped_rpc.text() + ", and no quorum has recorded that";
    problem.remedy = kCorrectMasters;
  }
}

void add_isolation(const Situation& situation, const Situation::Isolation& isolation,
                   ProblemList& list) {
  const std::string& self = situation.self;
  ClusterProblem& problem = list.add({"quorum-lost", {}, Severity::Critical});
  for (const Situation::Voter& voter : situation.voters) {
    if (!voter.is_alive) problem.affected.push_back({"node", voter.name, "no answer"});
  }
  const std::size_t voters = situation.voters.size();
  const std::size_t missing = problem.affected.size();
  problem.since = isolation.since;
  problem.disables_muster = true;
  problem.cause = missing != 0 ? self + " reaches " + std::to_string(voters - missing) + " of " +
                                     counted(voters, "master") + ", and a quorum is " +
                                     std::to_string(voters / 2 + 1)
                  : isolation.why.empty() ? "no coordinator answers " + self
                                          : isolation.why;
  if (isolation.is_quorum_lost) {
    // The masters that this agent misses may have a quorum among themselves.
    const bool is_alone = missing != 0 && missing + 1 == voters &&
                          std::ranges::count(situation.voters, self, &Situation::Voter::name) != 0;
    problem.title = self + (is_alone ? " reaches no other master" : " reaches no quorum");
    problem.impact = "without a quorum nothing fails over, and no change is accepted";
    problem.remedy =
        "start the missing masters, or repair the network between them; if most are lost for "
        "good, see `muster help recover`";
  } else {
    problem.kind = "quorum-unreachable";
    problem.title = self + " has no contact with a coordinator";
    problem.remedy = "the masters may be down, or " + self + " may be cut off from them: ask " +
                     "another node, or run `muster doctor` here";
  }
  problem.remedy.append(". If masters have moved, ").append(kCorrectMasters);
  explain_moves(situation, problem);
  list.explain("quorum", "", problem);
}

void add_brake(const ClusterState& state, ProblemList& list) {
  ClusterProblem& problem = list.add(
      {"brake-engaged", {}, Severity::Critical, "failover is stopped by the mass-failure brake"});
  for (const auto& [name, node] : state.nodes) {
    if (!is_behind_brake(state, node)) continue;
    problem.affected.push_back({"node", name});
    list.explain("node", name, problem);
  }
  problem.cause = std::to_string(problem.affected.size()) + " of " +
                  counted(state.nodes.size(), "node") +
                  " failed at once, so their instances are not replaced";
  problem.remedy =
      "the fault may be in the network; if the nodes are really down, `muster brake release`";
  problem.since = state.brake ? state.brake->since : WallTime{};
  problem.disables_muster = true;
  list.explain("brake", "", problem);
}

void add_advice_on_masters(const Situation& situation, ProblemList& list) {
  const std::size_t voters = situation.voters.size();
  if (voters != 0 && voters < 3 && situation.state.nodes.size() > 1) {
    list.add({.kind = "quorum-fragile",
              .severity = Severity::Advice,
              .title = "the loss of one more master ends the quorum",
              .remedy = "run three or five masters: `muster token create --role master`"});
  } else if (voters > 3 && voters % 2 == 0) {
    list.add({.kind = "quorum-even",
              .severity = Severity::Advice,
              .title = counted(voters, "master") + " survive no more losses than " +
                       std::to_string(voters - 1),
              .remedy = "add or remove one: `muster masters`"});
  }
}

bool has_receiver(const AlertingConfig& config, const Route& route) {
  const auto notifies = [&](std::size_t one) {
    return !config.receivers[one].integrations.empty();
  };
  return std::ranges::any_of(route.receivers, notifies) ||
         std::ranges::any_of(route.escalate, notifies, &Escalation::receiver) ||
         std::ranges::any_of(route.routes,
                             [&](const Route& child) { return has_receiver(config, child); });
}

// Whether the silence mutes critical alerts about any node, workload and check.
bool silences_everything(const SilenceRecord& silence, const Situation& situation,
                         std::string_view cluster) {
  return std::ranges::all_of(
      std::initializer_list<std::string_view>{"NodeFailed", "WorkloadDown", "CheckFailed"},
      [&](std::string_view name) {
        const Labels labels{{"alertname", name}, {"severity", "critical"}, {"cluster", cluster}};
        return matches(silence.matchers, labels, situation.whole_match);
      });
}

}  // namespace

void add_masters(const Situation& situation, ProblemList& list) {
  if (situation.isolation) add_isolation(situation, *situation.isolation, list);
  if (situation.state.brake) add_brake(situation.state, list);
  for (const Situation::Voter& voter : situation.voters) {
    if (!voter.disk_failing) continue;
    list.add({"quorum-disk",
              {"node", voter.name},
              Severity::Critical,
              "master " + voter.name + " cannot write its log",
              "it does not count towards the quorum",
              "its disk is full or failing",
              "",
              "free some space there, or replace the master"});
  }
  if (!situation.knows_only_itself) add_advice_on_masters(situation, list);
}

void add_notifications(const Situation& situation, ProblemList& list) {
  if (situation.config == nullptr) return;
  const AlertingConfig& config = *situation.config;
  for (const auto& [integration, one] :
       find_failing_receivers(situation.state, config, situation.whole_match)) {
    ClusterProblem& problem =
        list.add({"receiver-failing",
                  {"receiver", integration},
                  Severity::Critical,
                  "notifications to " + one.receiver + " fail",
                  counted(one.alerts, "alert") + " not delivered",
                  std::string(integration).append(": ").append(one.problem),
                  "",
                  "check its address, and try it with `muster alerts test " + one.receiver + "`",
                  one.since});
    problem.disables_muster = true;
    list.explain("receiver", integration, problem);
  }
  if (config.alertmanagers.empty() && !has_receiver(config, config.route)) {
    list.add({.kind = "receiver-missing",
              .severity = Severity::Advice,
              .title = "no alert reaches anybody",
              .cause = "there is no receiver",
              .remedy = "add one with `muster alerts apply`; see ALERTING.md"});
  }
  for (const auto& [id, silence] : situation.state.silences) {
    if (situation.now < silence.starts || situation.now >= silence.ends ||
        !silences_everything(silence, situation, situation.cluster))
      continue;
    list.add({"silence-of-everything",
              {"silence", id},
              Severity::Info,
              "silence " + id + " mutes every critical alert",
              "nobody is notified until " + utc_text(silence.ends),
              silence.comment,
              "",
              "`muster silence end " + id + "`",
              silence.starts});
  }
}

}  // namespace muster::alerting
