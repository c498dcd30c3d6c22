// Finds the problems of nodes and of their agents' components.
#include <algorithm>
#include <map>

#include "alerting/availability_rules.h"
#include "alerting/problems/incident_names.h"
#include "alerting/problems/problem_list.h"
#include "base/health/health.h"
#include "base/model/fitness.h"
#include "base/quantity.h"
#include "identity/presented_certificate.h"

namespace muster::alerting {
namespace {

constexpr std::size_t kNamedMax = 8;

class NodeProblems {
 public:
  NodeProblems(const Situation& situation, ProblemList& list)
      : situation_(situation), state_(situation.state), list_(list) {}

  void add_down();
  void add_unreachable();
  void add_unheard();
  void add_alive(const NodeName& name, const NodeRecord& node);
  void add_disconnected(const NodeName& name);
  void add_versions();

 private:
  // The title is "node n1" followed by `one`, or "3 nodes" followed by `several`. Nodes with the
  // same `key` share one problem.
  ClusterProblem& add(const NodeName& name, ClusterProblem problem, const std::string& one,
                      const std::string& several, const std::string& key);
  bool add_if_expired(const NodeName& name);
  void add_failed(const NodeRecord& node, WallTime incident);
  void add_left(const NodeRecord& node);
  void add_fault(const NodeName& name, const ComponentFault& fault);
  [[nodiscard]] bool is_off_on_all_masters(const std::string& component) const;
  [[nodiscard]] std::string masters_left() const;

  const Situation& situation_;
  const ClusterState& state_;
  ProblemList& list_;
};

ClusterProblem& NodeProblems::add(const NodeName& name, ClusterProblem problem,
                                  const std::string& one, const std::string& several,
                                  const std::string& key) {
  problem.subject = {"node", name};
  problem.title = "node " + name + " " + one;
  const std::string shared = std::string(problem.kind).append(" ").append(key);
  return list_.share(shared, std::move(problem),
                     [&](const std::string& number) { return number + " nodes " + several; });
}

std::string NodeProblems::masters_left() const {
  const auto alive = std::ranges::count_if(situation_.voters, [](const Situation::Voter& voter) {
    return voter.is_alive && !voter.is_unheard;
  });
  const std::size_t voters = situation_.voters.size();
  return std::to_string(alive) + " of " + counted(voters, "master") + " alive, and a quorum is " +
         std::to_string(voters / 2 + 1);
}

bool NodeProblems::add_if_expired(const NodeName& name) {
  const auto certificate = state_.certificates.find(name);
  if (certificate == state_.certificates.end() || certificate->second.expires > situation_.now)
    return false;
  const CertificateRecord& record = certificate->second;
  list_.explain(
      "node", name,
      list_.add({.kind = "certificate-expired",
                 .subject = {"node", name},
                 .severity = Severity::Critical,
                 .title = "the certificate of " + name + " expired at " + utc_text(record.expires),
                 .remedy = identity::readmission_text(name, record.role),
                 .since = record.expires}));
  return true;
}

void NodeProblems::add_failed(const NodeRecord& node, WallTime incident) {
  const NodeName& name = node.info.name;
  const bool is_voter = std::ranges::count(situation_.voters, name, &Situation::Voter::name) != 0;
  const bool is_planned = health_of(node, situation_.now).planned;
  ClusterProblem& problem = add(
      name,
      {.kind = "node-failed",
       .severity = is_planned ? Severity::Note : Severity::Critical,
       .impact = is_voter ? masters_left() : "",
       .cause = kNodeSilentText,
       .remedy = is_voter ? "start it, or replace the master"
                          : "start it; if it is gone for good, `muster node forget " + name + "`",
       .since = node.since},
      "failed", "failed", utc_text(incident) + (is_planned ? " planned" : ""));
  if (problem.subject.name != name)
    problem.remedy = "start them; `muster node forget` removes a node that is gone for good";
  list_.explain("node", name, problem);
}

void NodeProblems::add_left(const NodeRecord& node) {
  const NodeName& name = node.info.name;
  const bool is_overdue = !health_of(node, situation_.now).planned;
  const std::string rest = is_overdue ? "shut down, and did not come back" : "shut down";
  list_.explain(
      "node", name,
      add(name,
          {.kind = "node-left",
           .severity = is_overdue ? Severity::Warning : Severity::Note,
           .remedy = "start it; if that is intended, `muster node cordon` or `muster node forget`",
           .since = node.since},
          "was " + rest, "were " + rest, rest));
}

void NodeProblems::add_down() {
  std::vector<const NodeRecord*> down;
  for (const auto& [name, node] : state_.nodes) {
    if (node.state != NodeState::Alive && list_.explaining("node", name) == nullptr &&
        !add_if_expired(name))
      down.push_back(&node);
  }
  std::ranges::stable_sort(down, {}, &NodeRecord::since);
  WallTime incident{};
  WallTime last{};
  for (const NodeRecord* node : down) {
    if (node->state == NodeState::Left) {
      add_left(*node);
      continue;
    }
    if (node->since - std::exchange(last, node->since) > kFailTogetherWithin) incident = last;
    add_failed(*node, incident);
  }
}

void NodeProblems::add_unreachable() {
  for (const auto& [name, why] : situation_.unreachable) {
    if (list_.explaining("node", name) != nullptr || add_if_expired(name)) continue;
    list_.explain("node", name,
                  add(name,
                      {.kind = "node-blocked",
                       .severity = Severity::Critical,
                       .cause = why,
                       .remedy = "check the firewall; `muster doctor` tests each port"},
                      "has a blocked port", "have a blocked port", why));
  }
}

void NodeProblems::add_unheard() {
  for (const Situation::Voter& voter : situation_.voters) {
    const auto node = state_.nodes.find(voter.name);
    if (!voter.is_alive || !voter.is_unheard || node == state_.nodes.end() ||
        node->second.shutdown_notice || list_.explaining("node", voter.name) != nullptr)
      continue;
    const bool has_moved = voter.gossiped_rpc != voter.rpc;
    list_.explain(
        "node", voter.name,
        list_.add({.kind = "quorum-unheard",
                   .subject = {"node", voter.name},
                   .severity = Severity::Critical,
                   .title = "master " + voter.name + " does not count towards the quorum",
                   .impact = masters_left(),
                   .cause = "it answers gossip, but not the coordinator at " + voter.rpc.text(),
                   .remedy = has_moved ? "it has moved to " + voter.gossiped_rpc.text() +
                                             ": remove a master that has that address on record"
                                       : "check the firewall, and `journalctl -u muster` there"}));
  }
}

bool NodeProblems::is_off_on_all_masters(const std::string& component) const {
  return std::ranges::all_of(situation_.voters, [&](const Situation::Voter& voter) {
    const auto node = state_.nodes.find(voter.name);
    return node != state_.nodes.end() &&
           std::ranges::count(node->second.faults, component, &ComponentFault::component) != 0;
  });
}

void NodeProblems::add_fault(const NodeName& name, const ComponentFault& fault) {
  const Component& component = component_named(fault.component);
  const std::string title(component.title);
  ClusterProblem problem{"part-failing",
                         {"node", name},
                         component.severity,
                         title + " on " + name,
                         "",
                         fault.trouble,
                         "",
                         std::string(component.remedy),
                         fault.since};
  if (fault.component == kSnapshotsOff) {  // one master that takes snapshots is enough
    if (list_.explaining("component", kSnapshotsOff) != nullptr ||
        !is_off_on_all_masters(fault.component))
      return;
    problem.kind = "snapshot-missing";
    problem.title = title;
    return list_.explain("component", kSnapshotsOff, list_.add(std::move(problem)));
  }
  list_.explain(
      "component", name + " " + fault.component,
      list_.share("part " + fault.component + " " + fault.trouble, std::move(problem),
                  [&](const std::string& number) { return title + " on " + number + " nodes"; }));
}

void NodeProblems::add_alive(const NodeName& name, const NodeRecord& node) {
  for (const ComponentFault& fault : node.faults) add_fault(name, fault);
  if (node.maintenance != Maintenance::None) {
    const std::string mode(to_text(node.maintenance));
    add(name,
        {.kind = "node-in-maintenance",
         .severity = Severity::Note,
         .remedy = "`muster node uncordon` ends that"},
        "is " + mode, "are " + mode, mode);
  }
  if (!node.conditions.empty()) {
    const std::string cause = conditions_text(node.conditions);
    const char* const impact = is_unhealthy(node)
                                   ? "it gets new work only if no other node can run it"
                                   : "workloads with a floating IP on that interface avoid it";
    list_.explain("node", name,
                  add(name,
                      {.kind = "node-unhealthy",
                       .impact = impact,
                       .cause = cause,
                       .remedy = "see `journalctl -u muster` there",
                       .since = node.unhealthy_since},
                      "is unhealthy", "are unhealthy", cause));
  }
  if (health_of(node, situation_.now).cause == HealthCause::Disconnected) add_disconnected(name);
}

void NodeProblems::add_disconnected(const NodeName& name) {
  if (list_.explaining("node", name) != nullptr || add_if_expired(name)) return;
  list_.explain(
      "node", name,
      add(name,
          {.kind = "node-disconnected",
           .cause = "its agent answers gossip, but is not registered with the coordinator",
           .remedy = "let it reach the RPC port of the masters (7947 TCP)"},
          "is not connected to the coordinator", "are not connected to the coordinator", ""));
}

void NodeProblems::add_versions() {
  std::map<std::string_view, std::vector<std::string>> nodes;
  for (const auto& [name, node] : state_.nodes) {
    if (node.state == NodeState::Alive) nodes[node.info.version].push_back(name);
  }
  if (nodes.size() < 2) return;
  std::vector<std::string> lines;
  lines.reserve(nodes.size());
  for (const auto& [version, names] : nodes)
    lines.push_back(std::string(version).append(" on ").append(first_of(names, kNamedMax, ", ")));
  list_.add({.kind = "version-mixed",
             .severity = Severity::Note,
             .title = "the nodes run different versions",
             .cause = first_of(lines, kNamedMax),
             .remedy = "finish the upgrade, masters first"});
}

}  // namespace

void add_nodes(const Situation& situation, ProblemList& list) {
  NodeProblems problems(situation, list);
  problems.add_down();
  problems.add_unreachable();
  problems.add_unheard();
  for (const NodeName& name : situation.unregistered) problems.add_disconnected(name);
  for (const auto& [name, node] : situation.state.nodes) {
    if (node.state == NodeState::Alive) problems.add_alive(name, node);
  }
  problems.add_versions();
}

}  // namespace muster::alerting
