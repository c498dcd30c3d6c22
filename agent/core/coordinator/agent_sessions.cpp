#include "agent/core/coordinator/agent_sessions.h"

#include <algorithm>

#include "failover/reconcile.h"

namespace muster::agent {

namespace {

// Twice a node's limit, because an agent also reports instances that are lost or have ended. An
// agent that reports more is faulty.
constexpr std::size_t kInstancesOfNodeMax = 2 * kNodeInstancesMax;
constexpr std::size_t kStatusesPerCommand = 2'000;  // so that each command fits into the log

bool has_ended(const InstanceStatus& status) {
  return status.phase == Phase::Stopped || status.phase == Phase::Done;
}

}  // namespace

void AgentSessions::on_leader(const NodeName& leader, const Address& rpc, std::uint64_t term) {
  if (leader == leader_ && term == term_) return;
  leader_ = leader;
  leader_rpc_ = rpc;
  term_ = term;
  reply_all();
}

void AgentSessions::begin(std::uint64_t term, Instant now) {
  active_ = true;
  term_ = term;
  leader_ = self_;
  leader_rpc_ = {};  // not needed: the agent is already connected to this master
  silence_check_ = now + options_.silence_max;
  reports_.clear();
  reply_all();
}

void AgentSessions::end() {
  active_ = false;
  silence_check_ = kNever;
  leader_.clear();
  leader_rpc_ = {};
  reply_all();
}

rpc::HelloReply AgentSessions::reply() const {
  rpc::HelloReply reply;
  reply.coordinator = leader_;
  reply.coordinator_rpc = leader_rpc_;
  reply.term = term_;
  reply.here = active_;
  reply.cluster_id = facts_.cluster_id;
  reply.masters = facts_.masters;
  return reply;
}

void AgentSessions::reply_all() {
  if (!active_) {
    registered_.clear();
    masters_.clear();
  }
  contenders_.clear();
  for (auto& [stream, agent] : agents_) {
    agent.contends.reset();
    if (!active_) {
      agent.registered = false;
      agent.admitted = false;
    }
    effects_.emplace_back(SendFrame{stream, reply()});
  }
}

void AgentSessions::set_facts(rpc::Facts facts) {
  facts_ = std::move(facts);
  if (!active_) return;
  for (auto& [stream, agent] : agents_) {
    if (agent.registered) effects_.emplace_back(SendFrame{stream, facts_});
  }
}

void AgentSessions::send_rules(StreamId stream, AgentSession& agent) {
  std::optional<rpc::AlertRules> rules =
      agent.registered ? rules_.rules_for(agent.info) : std::nullopt;
  agent.rules_sent = rules ? fnv1a64(rules->text) : 0;
  if (rules) effects_.emplace_back(SendFrame{stream, std::move(*rules)});
}

void AgentSessions::follow_labels(const ClusterState& state) {
  for (const NodeName& node : rules_.follow_labels(state)) {
    const StreamId stream = stream_of(node);
    if (AgentSession* agent = registered(stream)) send_rules(stream, *agent);
  }
}

void AgentSessions::set_alert_rules(const std::string& text) {
  if (!rules_.set_rules(text) || !active_) return;
  for (auto& [stream, agent] : agents_) send_rules(stream, agent);
}

void AgentSessions::on_agent(StreamId stream, const NodeName& node, Instant now) {
  AgentSession& agent = agents_[stream];
  agent.node = node;
  agent.last_heard = now;
  effects_.emplace_back(SendFrame{stream, reply()});
}

NodeName AgentSessions::on_closed(StreamId stream) {
  const auto found = agents_.find(stream);
  if (found == agents_.end()) return {};
  NodeName node = found->second.registered ? found->second.node : NodeName();
  forget(found);
  return node;
}

AgentSessions::Agents::iterator AgentSessions::forget(Agents::iterator agent) {
  if (agent->second.registered) registered_.erase(agent->second.node);
  masters_.erase(agent->first);
  contenders_.erase(agent->first);
  shutting_down_.erase(agent->first);
  to_admit_.erase(agent->first);
  listener_.on_closed(agent->first, agent->second.registered ? agent->second.node : NodeName());
  return agents_.erase(agent);
}

void AgentSessions::on_register(StreamId stream, const rpc::Register& registration, Instant now) {
  const auto found = agents_.find(stream);
  if (found == agents_.end() || !active_) return;
  if (registration.info.state_version < kOldestPeer) {
    return refuse(found, "it runs muster " + registration.info.version +
                             ", which is too old for this cluster: " + kOldPeerRemedy);
  }
  const NodeName name = found->second.node;
  // Each node has one stream. A new stream with the same boot ID is a reconnect. Another boot ID at
  // the same address is a restarted agent. Another address is either a second machine with the same
  // name, or an agent that has moved while its old stream hangs.
  const auto holder = registered_as(name, stream);
  if (holder != agents_.end()) {
    const bool contest =
        holds_name(holder->second) && holder->second.info.rpc != registration.info.rpc;
    if (contest && !matches_sighting(name, registration.info.rpc)) {
      found->second.contends = registration;
      found->second.contends_since = now;
      contenders_.insert(stream);
      return;
    }
    if (contest) {
      refuse_name(holder, registration.info.rpc);
    } else {
      effects_.emplace_back(
          CloseStream{holder->first, "replaced by a newer stream of the same agent"});
      forget(holder);
    }
  }
  accept(stream, found->second, registration, now);
}

AgentSessions::Agents::iterator AgentSessions::registered_as(const NodeName& name,
                                                             StreamId except) {
  const StreamId stream = stream_of(name);
  return stream == except ? agents_.end() : agents_.find(stream);
}

void AgentSessions::refuse(Agents::iterator agent, std::string why) {
  rpc::HelloReply refusal = reply();
  refusal.refused = true;
  refusal.why = std::move(why);
  effects_.emplace_back(SendFrame{agent->first, refusal});
  effects_.emplace_back(CloseStream{agent->first, "refused"});
  forget(agent);
}

void AgentSessions::refuse_name(Agents::iterator agent, const Address& holder) {
  refuse(agent,
         "the name " + agent->second.node + " is in use by the agent at " + holder.text() +
             ": give this one another node.name; if it was cloned from that machine, move its "
             "data_dir away first, and `muster join` it under its own name if it is secured");
}

// Refuses the agents that claim the name of `holder`. The holder is alive, because it was heard
// well after their claims arrived.
void AgentSessions::refuse_contenders(const AgentSession& holder, Instant now) {
  for (const StreamId stream : std::set<StreamId>(contenders_)) {
    const auto found = agents_.find(stream);
    const bool answered = now - found->second.contends_since >= options_.contest_min;
    if (found->second.node == holder.node && answered) refuse_name(found, holder.info.rpc);
  }
}

// Registers each agent that waits for a name, if the name is now free or membership sees the
// waiting agent under that name.
void AgentSessions::accept_contenders(Instant now) {
  for (const StreamId stream : std::set<StreamId>(contenders_)) {
    const auto found = agents_.find(stream);
    const rpc::Register registration = *found->second.contends;
    const auto holder = registered_as(found->second.node, stream);
    const bool held = holder != agents_.end() && holds_name(holder->second);
    if (held && !matches_sighting(found->second.node, registration.info.rpc)) continue;
    contenders_.erase(stream);
    found->second.contends.reset();
    on_register(stream, registration, now);
  }
}

void AgentSessions::accept(StreamId stream, AgentSession& agent, const rpc::Register& registration,
                           Instant now) {
  contenders_.erase(stream);
  agent.contends.reset();
  agent.registered = true;
  registered_[agent.node] = stream;
  agent.admitting = 0;
  agent.admitted = false;
  agent.last_heard = agent.registered_at = now;
  if (registration_rate_.count(now)) input_delay_.on_burst(now);
  agent.given_up = false;
  agent.info = registration.info;
  agent.master_id = registration.master_id;
  agent.info.name = agent.node;  // the name in the Hello was verified; this one was not
  masters_.erase(stream);
  if (agent.info.master) masters_.insert(stream);
  agent.reported.clear();
  agent.running = registration.running;
  agent.beat.health.checked.clear();
  agent.shutdown_notice.reset();
  shutting_down_.erase(stream);
  to_admit_.insert(stream);
  reports_.erase(agent.node);  // reports from an older stream are out of date
  agent.installed.reset();
  agent.facts_sent = facts_.revision;
  effects_.emplace_back(SendFrame{stream, facts_});
  send_rules(stream, agent);
  agent.config = registration.config;
  listener_.on_registered(stream, agent.node, registration, now);
  if (!merge_statuses(agent.reported, registration.instances)) close_over_limit(stream);
}

// Like matches_sighting(), but also true if membership does not know the node's RPC address. This
// keeps an agent from being admitted while membership sees another agent with the same name.
bool AgentSessions::may_match_sighting(const NodeName& node, const Address& rpc) const {
  const Sighting* seen = seen_alive(sightings_, node);
  return seen != nullptr && (seen->rpc == Address{} || seen->rpc == rpc);
}

bool AgentSessions::matches_sighting(const NodeName& node, const Address& rpc) const {
  const Sighting* seen = seen_alive(sightings_, node);
  return seen != nullptr && seen->rpc == rpc;
}

bool AgentSessions::on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now) {
  AgentSession& agent = agents_.at(stream);
  agent.last_heard = now;
  agent.beat = beat;
  agent.beat_at = now;
  if (!agent.info.master) workers_heard_ = now;
  refuse_contenders(agent, now);
  return std::exchange(agent.given_up, false);
}

bool AgentSessions::merge_statuses(std::map<InstanceId, InstanceStatus>& reported,
                                   const std::vector<InstanceStatus>& statuses) {
  for (const InstanceStatus& status : statuses) {
    reported[status.instance] = status;
    if (reported.size() > kInstancesOfNodeMax) return false;
  }
  return true;
}

void AgentSessions::close_over_limit(StreamId stream) {
  const auto found = agents_.find(stream);
  effects_.emplace_back(CloseStream{stream, "agent " + found->second.node + " names more than " +
                                                std::to_string(kInstancesOfNodeMax) +
                                                " instances"});
  reports_.erase(found->second.node);
  forget(found);
}

void AgentSessions::on_status(StreamId stream, const rpc::StatusReport& report, Instant now) {
  AgentSession& agent = agents_.at(stream);
  agent.last_heard = now;
  agent.given_up = false;
  if (!merge_statuses(agent.reported, report.statuses) ||
      !merge_statuses(reports_[agent.node], report.statuses)) {
    return close_over_limit(stream);
  }
  std::erase_if(agent.reported, [](const auto& one) { return one.second.phase == Phase::Stopped; });
}

void AgentSessions::on_shutdown_notice(StreamId stream, const ShutdownNotice& shutdown_notice) {
  AgentSession& agent = agents_.at(stream);
  agent.shutdown_notice = shutdown_notice;
  agent.shutdown_confirmed = false;
  shutting_down_.insert(stream);
}

void AgentSessions::give_up(const NodeName& node) {
  if (AgentSession* agent = registered(stream_of(node))) agent->given_up = true;
}

void AgentSessions::disconnect(const NodeName& node, const std::string& why) {
  const auto agent = registered_as(node, 0);
  if (agent == agents_.end()) return;
  effects_.emplace_back(CloseStream{agent->first, why});
  forget(agent);
}

void AgentSessions::dismiss(const std::set<NodeName>& nodes) {
  if (nodes.empty()) return;
  for (auto& [stream, agent] : agents_) {
    if (agent.registered && nodes.contains(agent.node) && !std::exchange(agent.dismissed, true))
      effects_.emplace_back(SendFrame{stream, rpc::Dismissal{"an admin has removed this node"}});
  }
}

void AgentSessions::tick(Instant now) {
  close_silent(now);
  accept_contenders(now);
}

void AgentSessions::close_silent(Instant now) {
  if (now < silence_check_) return;
  silence_check_ = now + options_.silence_max / 2;
  for (auto it = agents_.begin(); it != agents_.end();) {
    const AgentSession& agent = it->second;
    const Instant heard = std::max(agent.last_heard, agent.progress_at) + input_delay_.now();
    if (!agent.registered || now - heard < options_.silence_max + 2 * agent.slack()) {
      ++it;
      continue;
    }
    effects_.emplace_back(CloseStream{it->first, "agent " + it->second.node + " is silent"});
    it = forget(it);
  }
}

void AgentSessions::add_shutdown_notices(CommandBatch& batch) {
  std::vector<CommandBody> notices;
  for (const StreamId stream : shutting_down_) {
    const AgentSession& agent = agents_.at(stream);
    if (!agent.registered || !agent.shutdown_notice) continue;
    const auto record = batch.scratch().nodes.find(agent.node);
    if (record == batch.scratch().nodes.end() ||
        record->second.shutdown_notice == agent.shutdown_notice)
      continue;
    notices.emplace_back(NodeShutdownNotice{agent.node, *agent.shutdown_notice});
  }
  batch.add_all(std::move(notices));
}

void AgentSessions::add_reports(CommandBatch& batch) {
  std::vector<InstanceStatus> statuses;
  for (const auto& [node, reports] : std::exchange(reports_, {})) {
    std::vector<InstanceStatus> reported;
    for (const auto& [id, status] : reports) reported.push_back(status);
    for (InstanceStatus& status : failover::news(batch.scratch(), node, reported)) {
      statuses.push_back(std::move(status));
      if (statuses.size() == kStatusesPerCommand)
        batch.add(ReportInstances{std::exchange(statuses, {})});
    }
  }
  if (!statuses.empty()) batch.add(ReportInstances{std::move(statuses)});
}

void AgentSessions::confirm_shutdown_notices(const ClusterState& state) {
  for (const StreamId stream : shutting_down_) {
    AgentSession& agent = agents_.at(stream);
    if (!agent.shutdown_notice || agent.shutdown_confirmed) continue;
    const auto record = state.nodes.find(agent.node);
    if (record == state.nodes.end() || record->second.shutdown_notice != agent.shutdown_notice)
      continue;
    agent.shutdown_confirmed = true;
    effects_.emplace_back(SendFrame{stream, *agent.shutdown_notice});
  }
}

void AgentSessions::prune_reports(StreamId stream, const ClusterState& state) {
  std::erase_if(agents_.at(stream).reported, [&](const auto& one) {
    const bool may_promise = one.second.follows != 0 && !has_ended(one.second);
    return !state.placements.contains(one.first) && !may_promise;
  });
}

bool AgentSessions::is_gone(const ClusterState& state, const NodeName& node,
                            InstanceId instance) const {
  const AgentSession* agent = of_node(node);
  const auto record = state.nodes.find(node);
  if (agent == nullptr || agent->admitting == 0 || record == state.nodes.end() ||
      record->second.state != NodeState::Alive)
    return false;
  const auto reported = agent->reported.find(instance);
  return reported == agent->reported.end() || has_ended(reported->second);
}

AgentSession* AgentSessions::registered(StreamId stream) {
  const auto found = agents_.find(stream);
  return found != agents_.end() && found->second.registered ? &found->second : nullptr;
}

const AgentSession* AgentSessions::of_node(const NodeName& node) const {
  const StreamId stream = stream_of(node);
  return stream == 0 ? nullptr : &agents_.at(stream);
}

NodeName AgentSessions::registered_on(StreamId stream) const {
  const auto found = agents_.find(stream);
  return found != agents_.end() && found->second.registered ? found->second.node : NodeName();
}

StreamId AgentSessions::stream_of(const NodeName& node) const {
  const auto found = registered_.find(node);
  return found == registered_.end() ? 0 : found->second;
}

std::map<NodeName, Candidate> AgentSessions::candidates(std::uint32_t state_version) const {
  std::map<NodeName, Candidate> out;
  for (const StreamId stream : masters_) {
    const AgentSession& agent = agents_.at(stream);
    if (agent.info.state_version < state_version) continue;  // it would stop at the first log entry
    const bool has_facts = agent.installed && agent.installed->revision >= agent.facts_sent;
    out[agent.node] = {agent.info.rpc, agent.info.boot, agent.master_id, has_facts};
  }
  return out;
}

std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> AgentSessions::vitals() const {
  std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> out;
  for (const StreamId stream : masters_) {
    const AgentSession& agent = agents_.at(stream);
    out[agent.node] = {agent.last_heard, agent.beat};
  }
  return out;
}

std::vector<ClockReading> AgentSessions::clocks(const WallAnchor& wall) const {
  std::vector<ClockReading> out;
  for (const auto& [stream, agent] : agents_) {
    if (!agent.registered || agent.node == self_ || agent.beat.clock == WallTime{}) continue;
    // Uses the local clock's current setting, in case the clock was set since the heartbeat.
    out.push_back(
        {agent.node, agent.info.master, agent.beat.clock, wall.wall_at(agent.last_heard)});
  }
  return out;
}

std::vector<WallTime> AgentSessions::master_clocks(const ClusterState& state, Instant now) const {
  std::vector<WallTime> clocks;
  for (const StreamId stream : masters_) {
    const AgentSession& agent = agents_.at(stream);
    if (agent.node != self_ && agent.beat.clock != WallTime{} && state.masters.contains(agent.node))
      clocks.push_back(WallAnchor{agent.beat_at, agent.beat.clock}.wall_at(now));
  }
  return clocks;
}

std::map<NodeName, std::optional<rpc::FactsInstalled>> AgentSessions::installed() const {
  std::map<NodeName, std::optional<rpc::FactsInstalled>> out;
  for (const auto& [stream, agent] : agents_) {
    if (agent.registered) out[agent.node] = agent.installed;
  }
  return out;
}

}  // namespace muster::agent
