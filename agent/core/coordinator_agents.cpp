// The part of Coordinator that hears agents and answers them.
#include <algorithm>
#include <utility>

#include "agent/core/coordinator.h"
#include "failover/lease.h"

namespace muster::agent {
namespace {

// An agent also names instances that are lost or have ended. One that names more is broken.
constexpr std::size_t kInstancesOfNodeMax = 2 * kNodeInstancesMax;

}  // namespace

rpc::HelloReply Coordinator::reply() const {
  rpc::HelloReply reply;
  reply.coordinator = leader_;
  reply.coordinator_rpc = leader_rpc_;
  reply.term = term_;
  reply.here = active_;
  reply.cluster_id = facts_.cluster_id;
  reply.masters = facts_.masters;
  reply.state_version = kStateVersion;
  return reply;
}

Coordinator::Agents::iterator Coordinator::forget(Agents::iterator agent) {
  if (agent->second.registered) registered_.erase(agent->second.node);
  masters_.erase(agent->first);
  contenders_.erase(agent->first);
  if (granting_) granting_->on_closed(agent->first);
  if (supplier_) supplier_->on_closed(agent->first);
  dirty_ = true;  // somebody else may have its name now, or it is cut off
  return agents_.erase(agent);
}

void Coordinator::reply_all() {
  if (!active_) {
    registered_.clear();
    masters_.clear();
  }
  contenders_.clear();
  for (auto& [stream, agent] : agents_) {
    agent.contends.reset();
    agent.lists = agent.lists && herald_;
    if (!active_) {
      agent.registered = false;
      agent.admitted = false;
      agent.sent.reset();
      agent.asked = {};
    }
    effects_.emplace_back(SendFrame{stream, reply()});
  }
}

void Coordinator::on_agent(StreamId stream, const NodeName& node, Instant now) {
  Agent& agent = agents_[stream];
  agent.node = node;
  agent.last_heard = now;
  effects_.emplace_back(SendFrame{stream, reply()});
}

NodeName Coordinator::on_closed(StreamId stream) {
  const auto found = agents_.find(stream);
  if (found == agents_.end()) return {};
  NodeName node = found->second.registered ? found->second.node : NodeName();
  forget(found);
  return node;
}

void Coordinator::set_facts(rpc::Facts facts) {
  facts_ = std::move(facts);
  if (!active_) return;
  for (auto& [stream, agent] : agents_) {
    if (agent.registered) effects_.emplace_back(SendFrame{stream, facts_});
  }
}

void Coordinator::send_rules(StreamId stream, const Agent& agent) {
  const bool runs =
      agent.info.state_version >= kAlertingSince && agent.info.history_keep > Duration{0};
  if (agent.registered && runs) effects_.emplace_back(SendFrame{stream, rules_});
}

void Coordinator::set_alert_rules(const std::string& text) {
  if (std::exchange(rules_.text, text) == text || !active_) return;
  for (const auto& [stream, agent] : agents_) send_rules(stream, agent);
}

void Coordinator::tell_services(const ClusterState& state, Instant now) {
  if (!herald_) herald_.emplace(state);
  if (const std::optional<ServiceNews> news = herald_->take_news(state, now)) {
    for (const auto& [stream, agent] : agents_) {
      if (agent.lists) effects_.emplace_back(SendFrame{stream, *news});
    }
  }
  for (const auto& [stream, digest] : std::exchange(ungreeted_, {})) {
    const auto found = agents_.find(stream);
    if (found == agents_.end() || !found->second.registered) continue;
    if (std::exchange(found->second.lists, true)) continue;
    effects_.emplace_back(SendFrame{stream, herald_->greeting(digest)});
  }
}

NodeName Coordinator::registered_on(StreamId stream) const {
  const auto found = agents_.find(stream);
  return found != agents_.end() && found->second.registered ? found->second.node : NodeName();
}

bool Coordinator::on_facts_installed(StreamId stream, const rpc::FactsInstalled& installed) {
  const auto found = agents_.find(stream);
  if (found == agents_.end() || !found->second.registered) return false;
  found->second.installed = installed;
  return found->second.info.master;
}

std::map<NodeName, Candidate> Coordinator::candidates() const {
  std::map<NodeName, Candidate> out;
  for (const StreamId stream : masters_) {
    const Agent& agent = agents_.at(stream);
    if (agent.info.state_version < state_version_) continue;  // it would stop at the first entry
    const bool heeded = agent.installed && agent.installed->revision >= agent.facts_told;
    out[agent.node] = {agent.info.rpc, agent.info.boot, agent.master_id, heeded};
  }
  return out;
}

std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> Coordinator::vitals() const {
  std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> out;
  for (const StreamId stream : masters_) {
    const Agent& agent = agents_.at(stream);
    out[agent.node] = {agent.last_heard, agent.beat};
  }
  return out;
}

std::vector<ClockReading> Coordinator::clocks(const WallAnchor& wall) const {
  std::vector<ClockReading> out;
  for (const auto& [stream, agent] : agents_) {
    if (!agent.registered || agent.node == self_ || agent.beat.clock == WallTime{}) continue;
    // By the own clock as it is set now, if that was done since.
    out.push_back(
        {agent.node, agent.info.master, agent.beat.clock, wall.wall_at(agent.last_heard)});
  }
  return out;
}

std::map<NodeName, std::optional<rpc::FactsInstalled>> Coordinator::installed() const {
  std::map<NodeName, std::optional<rpc::FactsInstalled>> out;
  for (const auto& [stream, agent] : agents_) {
    if (agent.registered) out[agent.node] = agent.installed;
  }
  return out;
}

bool Coordinator::hear(std::map<InstanceId, InstanceStatus>& said,
                       const std::vector<InstanceStatus>& statuses) {
  for (const InstanceStatus& status : statuses) {
    said[status.instance] = status;
    if (said.size() > kInstancesOfNodeMax) return false;
  }
  return true;
}

void Coordinator::cut_boundless(StreamId stream) {
  const auto found = agents_.find(stream);
  effects_.emplace_back(CloseStream{stream, "agent " + found->second.node + " names more than " +
                                                std::to_string(kInstancesOfNodeMax) +
                                                " instances"});
  reports_.erase(found->second.node);
  forget(found);
}

void Coordinator::on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now,
                               WallTime wall) {
  const auto found = agents_.find(stream);
  if (found == agents_.end() || !active_) return;
  Agent& agent = found->second;
  if (!agent.registered && !agent.contends) return;
  std::uint32_t lease_ms = 0;
  if (agent.registered) {
    agent.last_heard = now;
    dirty_ = std::exchange(agent.given_up, false) || dirty_;
    agent.beat = beat;
    agent.beat_at = now;
    if (supplier_->owes(stream)) owed_.insert(stream);
    lease_ms = static_cast<std::uint32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(failover::kLease).count());
    refuse_contenders(agent, now);
    if (granting_ && granting_->on_heartbeat(stream, {agent.node, agent.info.boot}, beat, now)) {
      dirty_ = true;  // a copy that has ended may be forgotten now
    }
  }
  effects_.emplace_back(
      SendFrame{stream, rpc::HeartbeatAck{beat.sequence, beat.sent_at_ns, term_, lease_ms, wall}});
}

void Coordinator::on_confirmed(bool leads) {
  if (granting_) granting_->on_confirmed(leads);
}

void Coordinator::grant_leases(const ClusterState& state, Instant now) {
  if (!granting_) granting_.emplace(state, self_, term_, options_.own_lease, now);
  for (SendFrame& frame : granting_->take_answers(state, now))
    effects_.emplace_back(std::move(frame));
  if (granting_->take_question()) effects_.emplace_back(ConfirmLead{});
  // Its leased copies have ended, however well membership sees it: they go elsewhere at once.
  for (const NodeName& node : granting_->take_lapsed(now)) {
    if (const auto agent = registered_as(node, 0); agent != agents_.end()) {
      effects_.emplace_back(CloseStream{agent->first, "agent " + node + " renews no lease"});
      forget(agent);
    }
    unheard_[node] = now - options_.unheard_max;
    dirty_ = true;
  }
}

void Coordinator::on_status(StreamId stream, const rpc::StatusReport& report, Instant now) {
  const auto found = agents_.find(stream);
  if (found == agents_.end() || !found->second.registered) return;
  Agent& agent = found->second;
  agent.last_heard = now;
  agent.given_up = false;
  if (!hear(agent.said, report.statuses) || !hear(reports_[agent.node], report.statuses)) {
    return cut_boundless(stream);
  }
  std::erase_if(agent.said, [](const auto& one) { return one.second.phase == Phase::Stopped; });
  dirty_ = true;
}

void Coordinator::on_parting(StreamId stream, const Parting& parting) {
  const auto found = agents_.find(stream);
  if (found == agents_.end() || !found->second.registered) return;
  found->second.parting = parting;
  found->second.parting_known = false;
  dirty_ = true;
}

void Coordinator::confirm_partings(const ClusterState& state) {
  for (auto& [stream, agent] : agents_) {
    if (!agent.parting || agent.parting_known) continue;
    const auto record = state.nodes.find(agent.node);
    if (record == state.nodes.end() || record->second.parting != agent.parting) continue;
    agent.parting_known = true;
    effects_.emplace_back(SendFrame{stream, *agent.parting});
  }
}

}  // namespace muster::agent
