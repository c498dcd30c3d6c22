#include "api/problems.h"

#include <algorithm>
#include <map>

#include <nlohmann/json.hpp>

#include "alerting/problems/problem.h"
#include "alerting/rules.h"
#include "api/json.h"
#include "base/model/instance_index.h"

namespace muster::agent {
namespace {

using alerting::ClusterProblem;
using alerting::Situation;
using nlohmann::json;

constexpr std::chrono::seconds kIsolatedAfter{3};
constexpr std::chrono::seconds kRegisteredWithin{10};
constexpr std::chrono::seconds kUnheardAfter{10};
constexpr std::size_t kProblemsShownMax = 500;
constexpr std::size_t kAffectedShownMax = 50;
constexpr std::size_t kAlertsShownOfProblem = 50;

bool is_seen_alive(const View& view, const NodeName& name) {
  const auto member = view.members->find(name);
  return name == view.self.name ||
         (member != view.members->end() && (member->second.state == gossip::MemberState::Alive ||
                                            member->second.state == gossip::MemberState::Suspect));
}

void add_own_checks(const View& view, ClusterState& state) {
  for (const auto& [name, run] : view.checks) {
    if (!run.state || *run.state == CheckState::Passing || state.checks.contains(name)) continue;
    state.checks.put(name, {.spec = run.order->spec,
                            .first_result_at = view.now,
                            .state = *run.state,
                            .votes = {{view.self.name, *run.state, run.result.message}}});
  }
}

// The state to use without a coordinator: this agent's last cluster state, if any, updated with its
// own observations.
ClusterState own_state(const View& view) {
  ClusterState state = view.master ? *view.master->state : ClusterState{};
  state.outages = {};  // only a coordinator can end one
  const NodeName& self = view.self.name;
  NodeRecord& node = state.nodes[self];
  node.info = view.self;
  node.state = NodeState::Alive;
  node.cut_off = false;
  node.conditions = view.conditions;
  node.faults.clear();
  for (const auto& [name, one] : view.components) {
    if (!one.trouble.empty()) node.faults.push_back(one);
  }
  std::vector<InstanceId> unreachable;
  for (const auto& [id, instance] : std::as_const(state).placements) {
    if (!instance.lost && !is_seen_alive(view, instance.node)) unreachable.push_back(id);
  }
  for (const InstanceId id : unreachable) state.placements[id].lost = true;
  for (const auto& [id, instance] : view.instances) {
    if (view.master && !state.placements.contains(id)) continue;
    if (!view.master) {
      if (instance.status.phase == Phase::Stopping || instance.status.phase == Phase::Stopped)
        continue;
      WorkloadSpec& spec = state.workloads[instance.workload].spec;
      spec.replicas = spec.name.empty() ? 1 : spec.replicas + 1;
      spec.name = instance.workload;
      spec.exclusive = instance.exclusive;
      state.placements.put(id, {.instance = id,
                                .workload = instance.workload,
                                .node = self,
                                .resources = {},
                                .reason = {},
                                .status = {}});
    }
    Placement& placement = state.placements[id];
    placement.lost = false;
    placement.status = instance.status;
    placement.unready_since = std::max(placement.unready_since, instance.status.at);
  }
  index_placements(state);
  add_own_checks(view, state);
  return state;
}

// Only the coordinator hears the other masters, and a new one has not heard them yet.
bool is_unheard(const View& view, const MasterView& master, const ServerView& server) {
  if (!master.coordinating || server.name == view.self.name) return false;
  const WallTime limit = view.now - kUnheardAfter;
  const ClusterState& state = *master.state;
  const auto node = state.nodes.find(server.name);
  if (node != state.nodes.end() && node->second.since >= limit)
    return false;  // it has just returned
  if (server.last_contact != kNever) return view.clock.wall_at(server.last_contact) < limit;
  const auto election =
      std::find_if(state.events.rbegin(), state.events.rend(),
                   [](const EventRecord& one) { return one.kind == "coordinator-elected"; });
  return state.term == master.term && (election == state.events.rend() || election->at < limit);
}

std::vector<Situation::Voter> voters_of(const View& view) {
  std::vector<Situation::Voter> voters;
  if (view.master) {
    for (const ServerView& server : view.master->servers) {
      if (!server.voter) continue;
      const auto member = view.members->find(server.name);
      voters.push_back({server.name, is_seen_alive(view, server.name), server.disk_failing,
                        is_unheard(view, *view.master, server), server.rpc,
                        member == view.members->end() ? server.rpc : member->second.meta.rpc});
    }
    return voters;
  }
  for (const auto& [name, member] : *view.members) {
    if (member.meta.master) voters.push_back({name, is_seen_alive(view, name)});
  }
  return voters;
}

Situation::Isolation isolation_of(const View& view, const std::vector<Situation::Voter>& voters) {
  const auto alive =
      static_cast<std::size_t>(std::ranges::count(voters, true, &Situation::Voter::is_alive));
  const bool is_lost =
      view.master ? view.master->quorum_lost : alive != 0 && alive <= voters.size() / 2;
  const bool is_known = view.master && view.master->leaderless_since;
  return {is_known                     ? *view.master->leaderless_since
          : view.alone_since == kNever ? view.now
                                       : view.clock.wall_at(view.alone_since),
          is_lost, view.refusal.empty() ? view.blocked : view.refusal};
}

std::vector<NodeName> unregistered_members(const View& view, const ClusterState& state) {
  std::vector<NodeName> names;
  for (const auto& [name, member] : *view.members) {
    if (member.state == gossip::MemberState::Alive && !state.nodes.contains(name) &&
        view.now - view.clock.wall_at(member.since) >= kRegisteredWithin)
      names.push_back(name);
  }
  return names;
}

std::vector<ClusterProblem> problems_of(const View& view, const std::vector<ShownAlert>& alerts) {
  const bool is_alone = is_isolated(view);
  const ClusterState state = view.master && !is_alone ? *view.master->state : own_state(view);
  Situation situation{state, view.now, view.cluster, view.self.name, !view.master};
  situation.voters = voters_of(view);
  if (is_alone) situation.isolation = isolation_of(view, situation.voters);
  if (view.master && !is_alone) situation.unregistered = unregistered_members(view, state);
  for (const ShownAlert& one : alerts)
    situation.alerts.push_back({one.id, &one.alert, one.muted.any()});
  if (view.master) {
    situation.waits = view.master->waits.get();
    situation.unreachable = view.master->unreachable;
    situation.config = view.master->alerting_config.get();
    situation.whole_match = view.master->whole_match;
    situation.check_observations = view.master->checks;
  }
  return alerting::find_problems(situation);
}

json subject_json(const alerting::ProblemSubject& subject) {
  return {{"kind", subject.kind}, {"name", subject.name}};
}

json problem_json(ClusterProblem problem) {
  // List the workloads first, because they matter more than the names of many failed nodes.
  if (problem.affected.size() > 4) {
    std::stable_partition(problem.affected.begin(), problem.affected.end(),
                          [](const auto& one) { return one.kind == "workload"; });
  }
  json affected = json::array();
  for (std::size_t i = 0; i < std::min(problem.affected.size(), kAffectedShownMax); ++i)
    affected.emplace_back(subject_json(problem.affected[i]))["note"] = problem.affected[i].note;
  const std::size_t alerts = problem.alerts.size();
  problem.alerts.resize(std::min(alerts, kAlertsShownOfProblem));
  return {{"id", problem.id()},
          {"kind", problem.kind},
          {"subject", subject_json(problem.subject)},
          {"severity", to_text(problem.severity)},
          {"outage", problem.is_outage},
          {"disables_muster", problem.disables_muster},
          {"title", problem.title},
          {"impact", problem.impact},
          {"since", time_json(problem.since)},
          {"since_ms", problem.since.time_since_epoch().count()},
          {"cause", problem.cause},
          {"output", problem.output},
          {"instance", problem.instance == 0 ? json() : json(problem.instance)},
          {"node", problem.node.empty() ? json() : json(problem.node)},
          {"remedy", problem.remedy},
          {"affected", std::move(affected)},
          {"affected_total", problem.affected.size()},
          {"alerts", problem.alerts},
          {"alerts_total", alerts}};
}

// A worker has no alerts. The absence of a master that was stopped in order is planned.
std::vector<PagingProblem> paging_on_worker(const View& view) {
  const bool is_planned = std::ranges::any_of(*view.members, [&](const auto& one) {
    return one.second.meta.master && one.second.state == gossip::MemberState::Left &&
           view.now - view.clock.wall_at(one.second.since) < kLeftFor;
  });
  if (!is_isolated(view) || is_planned) return {};
  const Situation::Isolation isolation = isolation_of(view, voters_of(view));
  if (view.now - isolation.since < alerting::kLeaderlessFor) return {};
  return {{isolation.is_quorum_lost ? "quorum-lost" : "quorum-unreachable", "cluster", "critical"}};
}

bool concerns(const ClusterProblem& problem, std::string_view subject) {
  const auto is_subject = [&](const alerting::ProblemSubject& one) {
    return std::string(one.kind).append("/").append(one.name) == subject;
  };
  return subject.empty() || is_subject(problem.subject) ||
         std::ranges::any_of(problem.affected, is_subject);
}

}  // namespace

bool is_isolated(const View& view) {
  if (view.master && view.master->has_leader) return false;
  if (view.master && view.master->quorum_lost) return true;
  return !view.registered && view.alone_since != kNever &&
         view.now - view.clock.wall_at(view.alone_since) >= kIsolatedAfter;
}

json problems_json(const View& view, const std::vector<ShownAlert>& alerts,
                   std::string_view subject) {
  json problems = json::array();
  json notes = json::array();
  std::size_t total = 0;
  for (ClusterProblem& one : problems_of(view, alerts)) {
    if (!concerns(one, subject)) continue;
    const bool is_problem = one.severity <= alerting::Severity::Info;
    total += is_problem ? 1 : 0;
    json& list = is_problem ? problems : notes;
    if (list.size() < kProblemsShownMax) list.push_back(problem_json(std::move(one)));
  }
  return {{"problems", std::move(problems)},
          {"notes", std::move(notes)},
          {"total", total},
          {"node", view.self.name},
          {"stale", !view.master || !view.master->has_leader}};
}

std::vector<PagingProblem> paging_problems(const View& view,
                                           const std::vector<ShownAlert>& alerts) {
  if (!view.master) return paging_on_worker(view);
  // Posted alerts are left out, because Prometheus may have made them from this list.
  std::map<std::string_view, const ShownAlert*> due;
  for (const ShownAlert& one : alerts) {
    const bool is_raised =
        one.record != nullptr || text_in(one.alert.labels, "alertname") == "QuorumLost";
    if (is_raised && one.alert.source != AlertSource::Outside && !one.muted.any() &&
        alerting::due_for_person(one.alert) <= view.now)
      due.emplace(one.id, &one);
  }
  if (due.empty()) return {};
  std::map<std::string, std::pair<std::string_view, const alerting::Alert*>> gravest;  // by subject
  for (const ClusterProblem& problem : problems_of(view, alerts)) {
    for (const std::string& id : problem.alerts) {
      const auto found = due.find(id);
      if (found == due.end()) continue;
      const alerting::Alert& alert = found->second->alert;
      const std::string subject = found->second->record != nullptr ? incident_of(alert) : "cluster";
      const alerting::Alert*& known =
          gravest.try_emplace(subject, problem.kind, &alert).first->second.second;
      if (priority_of(alert) > priority_of(*known)) known = &alert;
    }
  }
  std::vector<PagingProblem> paging;
  paging.reserve(gravest.size());
  for (const auto& [subject, one] : gravest)
    paging.push_back({one.first, subject, std::string(text_in(one.second->labels, "severity"))});
  return paging;
}

ApiResponse problem_list(const ViewRead& read) {
  const View& view = read.view;
  return ok_json(problems_json(view, view.master ? alerts_now(view) : std::vector<ShownAlert>(),
                               read.query.text("subject")));
}

}  // namespace muster::agent
