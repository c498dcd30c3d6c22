// Handles the reports that registered agents send to the coordinator.
#include <utility>

#include "agent/core/coordinator/agent_pacing.h"
#include "agent/core/coordinator/coordinator.h"

namespace muster::agent {
namespace {

// A large frame in transit reports progress within this time.
constexpr Duration kProgressWithin = std::chrono::milliseconds(600);

}  // namespace

void Coordinator::on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now,
                               WallTime wall) {
  const auto found = sessions_.all().find(stream);
  if (found == sessions_.all().end() || !term_) return;
  const AgentSession& agent = found->second;
  if (!agent.registered && !agent.contends) return;
  rpc::HeartbeatAck ack{beat.sequence, beat.sent_at_ns, sessions_.term(), 0, wall};
  if (agent.registered) {
    const ClusterClock& clock = term_->clock;
    dirty_ = term_->fitness.on_heartbeat(
                 agent, beat, clock.is_confirmed() ? std::optional(clock.at(now)) : std::nullopt) ||
             dirty_;
    dirty_ = sessions_.on_heartbeat(stream, beat, now) || dirty_;
    dirty_ = term_->silent.erase(agent.node) != 0 || dirty_;
    if (now >= agent.receives_until) term_->updates.on_heartbeat(stream);
    term_->witnesses.on_heartbeat(stream, agent.node, beat, now);
    set_pace(agent, ack, now);
    if (term_->granting &&
        term_->granting->on_heartbeat(stream, {agent.node, agent.info.boot}, beat, now)) {
      dirty_ = true;  // an instance that has ended may be forgotten now
    }
  }
  effects_.emplace_back(SendFrame{stream, std::move(ack)});
}

void Coordinator::set_pace(const AgentSession& agent, rpc::HeartbeatAck& ack, Instant now) const {
  ack.lease_ms = rpc::slack_ms_of(failover::kLease + agent.slack());
  if (agent.info.master || !term_->granting || term_->granting->needs_leases(agent.node)) return;
  ack.slack_ms =
      rpc::slack_ms_of(heartbeat_slack(nodes_) + sessions_.input_delay().slack(nodes_, now));
  ack.reconnect_ms = rpc::slack_ms_of(reconnect_wait(nodes_));
}

void Coordinator::on_stream_closed(StreamId stream, const NodeName& node) {
  dirty_ = true;  // another agent may get the name, or the node may become cut off
  if (!term_) return;
  if (term_->granting) term_->granting->on_closed(stream);
  term_->updates.on_closed(stream);
  const AgentSession& agent = sessions_.all().at(stream);
  // The node may have died before it could register on its standby stream.
  if (sessions_.of_node(agent.node) == nullptr) term_->witnesses.on_closed(stream, agent.node);
  if (node.empty()) return;
  evidence_.on_silent_since(node, agent.last_heard);
  verdicts_.on_closed(node);
  term_->drains.forget(node);
}

void Coordinator::on_witness_report(StreamId stream, const rpc::WitnessReport& report,
                                    Instant now) {
  if (const AgentSession* agent = sessions_.registered(stream))
    term_->witnesses.on_report(agent->node, report, now);
}

void Coordinator::on_status(StreamId stream, const rpc::StatusReport& report, Instant now) {
  if (sessions_.registered(stream) == nullptr) return;
  sessions_.on_status(stream, report, now);
  dirty_ = true;
}

void Coordinator::on_progress(StreamId stream, bool sending, Instant now) {
  AgentSession* agent = sessions_.registered(stream);
  if (agent == nullptr) return;
  agent->progress_at = now;
  agent->receives_until = sending ? now + kProgressWithin : now;
}

void Coordinator::on_config(StreamId stream, const AgentsReport& report) {
  AgentSession* agent = sessions_.registered(stream);
  if (agent == nullptr) return;
  agent->config = report;
  dirty_ = true;
}

void Coordinator::on_readings(StreamId stream, const Readings& readings, Instant now) {
  const AgentSession* agent = sessions_.registered(stream);
  if (agent == nullptr) return;
  term_->sampling.on_readings(agent->node, readings, now);
  term_->updates.on_readings(stream);
}

void Coordinator::on_check_reports(StreamId stream, const CheckReports& reports, WallTime wall) {
  const AgentSession* agent = sessions_.registered(stream);
  if (agent != nullptr) term_->checks.on_reports(stream, agent->node, reports, wall);
}

void Coordinator::on_idle_rules(StreamId stream, const rpc::IdleRules& idle) {
  if (AgentSession* agent = sessions_.registered(stream)) agent->idle_rules = idle;
}

void Coordinator::on_shutdown_notice(StreamId stream, const ShutdownNotice& shutdown_notice) {
  if (sessions_.registered(stream) == nullptr) return;
  sessions_.on_shutdown_notice(stream, shutdown_notice);
  dirty_ = true;
}

bool Coordinator::on_facts_installed(StreamId stream, const rpc::FactsInstalled& installed) {
  AgentSession* agent = sessions_.registered(stream);
  if (agent == nullptr) return false;
  agent->installed = installed;
  return agent->info.master;
}

}  // namespace muster::agent
