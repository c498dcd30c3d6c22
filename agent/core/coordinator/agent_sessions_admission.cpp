// Admits registered agents into the replicated state.
#include <algorithm>
#include <utility>

#include "agent/core/coordinator/agent_sessions.h"
#include "failover/adoption.h"
#include "failover/reconcile.h"

namespace muster::agent {

void AgentSessions::note_admissible(const CommandBatch& batch) {
  const ClusterState& state = batch.scratch();
  state.nodes.changes_since(admitted_nodes_, [&](const auto* was, const auto* is) {
    if (const StreamId stream = stream_of((is == nullptr ? was : is)->first))
      to_admit_.insert(stream);
  });
  admitted_nodes_ = state.nodes;
}

AgentSessions::Admission AgentSessions::admission_of(const AgentSession& agent,
                                                     const ClusterState& state) const {
  if (!agent.registered) return Admission::Done;
  const auto found = state.nodes.find(agent.node);
  const NodeRecord* record = found == state.nodes.end() ? nullptr : &found->second;
  // A node that was declared failed or was forgotten while its stream stayed open is admitted
  // again, with the instances that it currently runs.
  const bool down =
      record == nullptr ? agent.admitted && !agent.dismissed : record->state != NodeState::Alive;
  if (agent.admitting != 0 && !down) return agent.admitted ? Admission::Done : Admission::Later;
  if (agent.node != self_ && !may_match_sighting(agent.node, agent.info.rpc))
    return Admission::Later;
  // Wait until the agent is heard again. Its earlier reports may predate a loss of power, and then
  // do not describe what runs on the node.
  if (down) return agent.given_up ? Admission::Later : Admission::Now;
  // A node that is back from an announced restart stays marked as restarting until it has refuted
  // the suspicion, because a failure verdict may be on its way.
  const bool expected = record != nullptr && record->shutdown_notice && agent.node != self_ &&
                        seen_alive(sightings_, agent.node)->state == gossip::MemberState::Suspect;
  return expected ? Admission::Later : Admission::Now;
}

std::vector<StreamId> AgentSessions::add_registrations(CommandBatch& batch, std::uint64_t id) {
  note_admissible(batch);
  admitting_.clear();
  for (auto next = to_admit_.begin();
       next != to_admit_.end() && admitting_.size() < kAdmittedPerBatch;) {
    const StreamId stream = *next++;
    AgentSession& agent = agents_.at(stream);
    const Admission admission = admission_of(agent, batch.scratch());
    if (admission == Admission::Done) to_admit_.erase(stream);
    if (admission != Admission::Now) continue;
    admitting_.push_back(stream);
    agent.admitting = id;
    agent.admitted = false;
    rpc::Register registration{agent.info, {}};
    for (const auto& [instance, status] : agent.reported) registration.instances.push_back(status);
    const auto known = batch.scratch().nodes.find(agent.info.name);
    const bool had_left =
        known != batch.scratch().nodes.end() && known->second.state == NodeState::Left;
    const WallTime left_at = had_left ? known->second.since : WallTime{};
    batch.add_all(failover::admit(batch.scratch(), registration));
    if (batch.scratch().unrecorded_below == 0 && !had_left) continue;
    registration.running = agent.running;
    failover::Adoptions adopted = failover::adoptions(batch.scratch(), registration);
    if (had_left && adopted.commands.empty())
      adopted.commands = failover::adoptions_after_reboot(batch.scratch(), registration, left_at);
    if (adopted.commands.empty()) continue;
    batch.add_all(std::move(adopted.commands));
    batch.add_all(failover::admit(batch.scratch(), registration));
    batch.add_all(std::move(adopted.pauses));
  }
  return admitting_;
}

void AgentSessions::on_batch_done(std::uint64_t id, bool failed) {
  if (failed) {
    for (auto& [stream, agent] : agents_) {
      agent.admitting = 0;  // admit it again: that also repeats any report that was lost
      to_admit_.insert(stream);
    }
  }
  for (const StreamId stream : std::exchange(admitting_, {})) {
    AgentSession* agent = registered(stream);
    if (agent == nullptr || agent->admitting != id) continue;
    agent->admitted = true;
    agent->running = {};
  }
}

}  // namespace muster::agent
