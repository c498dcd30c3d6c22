#include "agent/core/coordinator/node_fitness.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/quantity.h"
#include "identity/presented_certificate.h"

namespace muster::agent {
namespace {

// A clock counts as wrong above this offset, and as right again at half of it.
constexpr std::chrono::seconds kClockWrong{60};
constexpr Duration kScanInterval = std::chrono::seconds(1);
constexpr Duration kHeardWithin = std::chrono::seconds(2);

bool is_clock(const NodeCondition& one) { return one.kind == ConditionKind::Clock; }

// Returns the component faults to store. A restart of the agent is not a recovery: while the agent
// starts, a known fault stays until its component is reported to work.
ComponentFaults faults_of(const ComponentFaults& known, const rpc::NodeHealth& health,
                          WallTime now) {
  std::map<std::string_view, ComponentFault> all;
  for (const ComponentFault& one : known) {
    if (health.is_starting) all[one.component] = one;
  }
  for (const ComponentFault& one : health.components) {
    const auto before = std::ranges::find(known, one.component, &ComponentFault::component);
    all[one.component] = {one.component, one.trouble, before != known.end() ? before->since : now};
  }
  ComponentFaults faults;
  for (auto& [name, one] : all) {
    if (!one.trouble.empty() && faults.size() < kComponentsMax) faults.push_back(std::move(one));
  }
  return faults;
}

}  // namespace

bool NodeFitness::on_heartbeat(const AgentSession& agent, const rpc::Heartbeat& beat,
                               std::optional<WallTime> time) {
  bool has_changed = agent.beat_at == Instant::min() ||
                     beat.health.conditions != agent.beat.health.conditions ||
                     beat.health.downloads != agent.beat.health.downloads ||
                     beat.health.components != agent.beat.health.components ||
                     beat.health.is_starting != agent.beat.health.is_starting;
  if (time && beat.clock != WallTime{}) {
    const auto [entry, first] = wrong_clocks_.try_emplace(agent.node);
    std::string& text = entry->second;
    const auto off = std::chrono::round<std::chrono::seconds>(beat.clock - *time);
    const bool wrong = std::chrono::abs(off) > (text.empty() ? kClockWrong : kClockWrong / 2);
    if (wrong == text.empty()) {
      has_changed = true;
      text = !wrong ? ""
                    : "its clock was found to be " +
                          duration_text(std::min<std::chrono::seconds>(std::chrono::abs(off),
                                                                       std::chrono::years(100))) +
                          (off.count() > 0 ? " ahead of" : " behind") + " that of the masters";
    }
    has_changed = has_changed || first;
  }
  if (has_changed) changed_.insert(agent.node);
  return has_changed || beat.health.checked != agent.beat.health.checked;
}

void NodeFitness::on_batch_failed() {
  for (const auto& [stream, agent] : sessions_.all()) changed_.insert(agent.node);
}

std::vector<CommandBody> NodeFitness::take_changes(const ClusterState& state, WallTime now) {
  std::vector<CommandBody> changes;
  for (const NodeName& name : std::exchange(changed_, {})) {
    const AgentSession* agent = sessions_.of_node(name);
    const auto node = state.nodes.find(name);
    if (agent == nullptr || agent->beat_at == Instant::min() || node == state.nodes.end()) continue;
    const NodeConditions& known = node->second.conditions;
    NodeConditions conditions = agent->beat.health.conditions;
    std::erase_if(conditions, is_clock);
    conditions.resize(std::min(conditions.size(), kConditionsMax - 1));
    const auto judged = wrong_clocks_.find(name);
    const auto before = std::ranges::find_if(known, is_clock);
    const bool wrong =
        judged != wrong_clocks_.end() ? !judged->second.empty() : before != known.end();
    if (wrong)
      conditions.push_back(
          before != known.end() ? *before : NodeCondition{ConditionKind::Clock, judged->second});
    std::string downloads = agent->beat.health.downloads;
    ComponentFaults faults = faults_of(node->second.faults, agent->beat.health, now);
    if (conditions != known || downloads != node->second.downloads || faults != node->second.faults)
      changes.emplace_back(
          SetConditions{name, std::move(conditions), std::move(downloads), std::move(faults)});
  }
  return changes;
}

std::optional<rpc::PreflightResult> NodeFitness::preflight_result(
    const NodeName& node, const WorkloadRecord& record) const {
  const AgentSession* agent = sessions_.of_node(node);
  if (agent == nullptr) return std::nullopt;
  for (const rpc::PreflightResult& one : agent->beat.health.checked) {
    if (one.workload == record.spec.name && one.revision == record.revision) return one;
  }
  return std::nullopt;
}

UnreachableNodes NodeFitness::find_blocked(const ClusterState& state, WallTime time,
                                           Instant now) const {
  UnreachableNodes found;
  for (const auto& [name, seen] : sightings_) {
    if (seen.state != gossip::MemberState::Alive || sessions_.stream_of(name) != 0) continue;
    if (now < sessions_.burst_until() && !logged_.contains(name)) continue;
    const auto node = state.nodes.find(name);
    if (node != state.nodes.end() && node->second.shutdown_notice) continue;
    const auto certificate = state.certificates.find(name);
    if (certificate != state.certificates.end() && certificate->second.expires <= time) {
      found[name] = {"its certificate expired at " + utc_text(certificate->second.expires) + ": " +
                         identity::readmission_text(name, certificate->second.role),
                     {},
                     true};
      continue;
    }
    const auto own = state.masters.find(state.coordinator);
    found[name].why = "it answers gossip, but its agent has not registered at " +
                      (own == state.masters.end() ? "the coordinator" : own->second.rpc.text()) +
                      " (TCP)";
  }
  for (const auto& [stream, agent] : sessions_.all()) {
    if (!agent.registered || now - agent.last_heard > kHeardWithin + agent.slack()) continue;
    if (seen_alive(sightings_, agent.node) == nullptr && agent.node != state.coordinator) {
      found[agent.node].why = "its agent is registered, but its gossip port " +
                              agent.info.gossip.text() + " (UDP and TCP) does not answer";
    } else if (!agent.beat.health.blocked.empty()) {
      found[agent.node].why = agent.beat.health.blocked;
    }
  }
  return found;
}

std::map<NodeName, std::string> NodeFitness::lasting() const {
  std::map<NodeName, std::string> nodes;
  for (const NodeName& name : logged_) nodes.emplace(name, unreachable_.at(name).why);
  return nodes;
}

std::vector<Notice> NodeFitness::update_unreachable(const ClusterState& state, WallTime time,
                                                    Instant now) {
  if (now < next_scan_) return {};
  next_scan_ = now + kScanInterval;
  const UnreachableNodes before = std::exchange(unreachable_, find_blocked(state, time, now));
  std::erase_if(logged_, [&](const NodeName& name) { return !unreachable_.contains(name); });
  std::vector<Notice> notices;
  for (auto& [name, one] : unreachable_) {
    const auto known = before.find(name);
    one.since = known == before.end() ? time : std::min(time, known->second.since);
    if (time - one.since >= kUnreachableFor && logged_.insert(name).second) {
      notices.push_back({Level::Warning,
                         "node " + name + " is unreachable: " + one.why +
                             (one.has_expired ? "" : "; check the firewall"),
                         {.node = name}});
    }
  }
  return notices;
}

}  // namespace muster::agent
