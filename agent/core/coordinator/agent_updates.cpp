#include "agent/core/coordinator/agent_updates.h"

#include "base/model/fitness.h"
#include "configuration/layers.h"
#include "configuration/steps.h"
#include "failover/placement/assignment_list.h"
#include "failover/placement/prefetch.h"

namespace muster::agent {
namespace {

constexpr std::size_t kPrefetchChoicesAtOnce = 256;  // a few milliseconds of work
constexpr Duration kPrefetchPause = std::chrono::milliseconds(20);

}  // namespace

void AgentUpdates::on_registered(StreamId stream, const rpc::Register& registration) {
  Sent& sent = sent_[stream];
  sent.assigned = false;
  sent.config.reset();
  sent.serves_https = registration.serves_https;
  distributor_.on_registered(stream, registration.config_items);
  services_.on_registered(stream, registration);
  addresses_.on_registered(stream);
}

void AgentUpdates::on_admitting(StreamId stream) {
  sent_[stream].assigned = false;
  admitting_.insert(stream);
}

void AgentUpdates::on_heartbeat(StreamId stream) {
  if (distributor_.has_pending(stream)) owed_.insert(stream);
}

void AgentUpdates::on_readings(StreamId stream) {
  // An earlier coordinator asked for these readings, so cancel that request.
  if (sent_[stream].samples.asks.empty()) ask_samples(stream, sessions_.all().at(stream), true);
}

void AgentUpdates::on_closed(StreamId stream) {
  distributor_.on_closed(stream);
  services_.on_closed(stream);
  sent_.erase(stream);
  admitting_.erase(stream);
}

void AgentUpdates::push_assignments(const ClusterState& state) {
  std::map<StreamId, failover::AssignmentTracker::Instances> due;
  for (auto& [node, instances] : assigning_.follow(state))
    due.emplace(sessions_.stream_of(node), std::move(instances));
  prefetcher_.follow(state);
  for (const NodeName& node : prefetcher_.advance(kPrefetchChoicesAtOnce))
    due.try_emplace(sessions_.stream_of(node));
  for (const NodeName& node : exclusive_units_.follow(state))
    due.try_emplace(sessions_.stream_of(node));
  std::erase_if(admitting_, [&](StreamId stream) {
    if (!sessions_.all().at(stream).admitted) return false;
    due.try_emplace(stream);
    return true;
  });
  if (certificates_.follow(state) || rollout_ != state.rollout ||
      !state.secrets.shares_all_with(secrets_)) {
    for (const auto& [stream, agent] : sessions_.all()) due.try_emplace(stream);
    rollout_ = state.rollout;
    secrets_ = state.secrets;
  }
  for (const auto& [stream, instances] : due) push_to(state, stream, instances);
}

void AgentUpdates::push_prefetches(const ClusterState& state, Instant now) {
  if (!prefetcher_.has_more() || !prefetch_pacer_.is_due(now)) return;
  prefetch_pacer_.on_work(now, kPrefetchPause);
  for (const NodeName& node : prefetcher_.advance(kPrefetchChoicesAtOnce)) {
    const auto sent = sent_.find(sessions_.stream_of(node));
    if (sent != sent_.end() && sent->second.assigned) push_to(state, sent->first, {});
  }
}

void AgentUpdates::push_to(const ClusterState& state, StreamId stream,
                           const failover::AssignmentTracker::Instances& changed) {
  const AgentSession* agent = sessions_.registered(stream);
  if (agent == nullptr || !agent->admitted) return;
  Sent& sent = sent_[stream];
  push_config(state, stream, *agent, sent);
  if (!sent.assigned) ask_samples(stream, *agent);
  const auto record = state.nodes.find(agent->node);
  if (record == state.nodes.end() || record->second.state != NodeState::Alive) {
    sent.assigned = false;
  } else if (sent.assigned) {
    push_assignments(state, stream, *agent, sent, assigning_.changes_of(changed));
  } else {
    sent.needs.clear();
    push_assignments(state, stream, *agent, sent, {assigning_.of(agent->node), {}});
  }
}

void AgentUpdates::note_needs(const failover::AssignmentChanges& changes, Sent& sent) {
  for (const rpc::RemovedAssignment& removed : changes.removed) sent.needs.erase(removed.instance);
  for (const rpc::Assignment& item : changes.items) {
    Needs needs{item.pins, download_secrets_of(item.spec)};
    if (needs.pins.empty() && needs.download_secrets.empty()) {
      sent.needs.erase(item.instance);
    } else {
      sent.needs[item.instance] = std::move(needs);
    }
  }
}

// `changes` is the whole list of assignments, unless `sent.assigned` is set.
void AgentUpdates::push_assignments(const ClusterState& state, StreamId stream,
                                    const AgentSession& agent, Sent& sent,
                                    failover::AssignmentChanges changes) {
  note_needs(changes, sent);
  const failover::Prefetches ahead = prefetcher_.of(agent.node);
  std::set<std::string> names;
  for (const auto& [instance, needs] : sent.needs)
    names.insert(needs.download_secrets.begin(), needs.download_secrets.end());
  for (const Prefetch& one : ahead)
    names.merge(download_secrets_of(one.artifacts, one.image_pull_secret));
  const Pins secrets = failover::newest_secrets(state, names);
  const std::vector<rpc::ExclusiveUnit> units = exclusive_units_.of(agent.node);
  if (sent.assigned && changes.empty() && sent.prefetches == ahead &&
      sent.exclusive_units == units && sent.download_secrets == secrets &&
      (!sent.serves_https || sent.certificates == certificates_.pins()))
    return;
  sent.certificates = sent.serves_https ? certificates_.pins() : Pins();
  sent.prefetches = ahead;
  sent.exclusive_units = units;
  sent.download_secrets = secrets;
  if (!sent.assigned || !changes.removed.empty()) sessions_.prune_reports(stream, state);
  const bool partial = sent.assigned && !sent.truncated;
  if (sent.assigned && !partial) changes = {assigning_.of(agent.node), {}};
  rpc::Assignments frame{sessions_.term(),
                         failover::pack_assignments(changes.items),
                         {},
                         ahead,
                         secrets,
                         partial,
                         std::move(changes.removed),
                         sent.certificates,
                         units};
  // Assignments that did not fit into the frame are sent again with the next change.
  sent.truncated = frame.items.size() != changes.items.size();
  sent.assigned = true;
  configuration::ConfigDistributor::Updates items = items_for(stream, state);
  send_items(stream, std::move(items.before));
  effects_.emplace_back(SendFrame{stream, std::move(frame)});
  send_items(stream, std::move(items.after));
}

void AgentUpdates::push_config(const ClusterState& state, StreamId stream,
                               const AgentSession& agent, Sent& sent) {
  const Rollout& rollout = state.rollout;
  const bool tries = rollout.under_way() && configuration::is_due(rollout, agent.node);
  const std::pair wanted(tries ? rollout.attempt : 0, tries ? rollout.version : rollout.good());
  const auto before = std::exchange(sent.config, wanted);
  if (before == wanted || (!before && wanted.second == 0 && agent.config == AgentsReport{})) return;
  effects_.emplace_back(SendFrame{
      stream, AgentsConfig{wanted.first, wanted.second,
                           configuration::agents_files(state, wanted.second), rollout.step_at}});
}

configuration::ConfigDistributor::Updates AgentUpdates::items_for(StreamId stream,
                                                                  const ClusterState& state) {
  const Sent& sent = sent_.at(stream);
  Pins pins = sent.download_secrets;
  const auto add = [&](const Pins& more) { pins.insert(pins.end(), more.begin(), more.end()); };
  add(sent.certificates);
  for (const auto& [instance, needs] : sent.needs) add(needs.pins);
  if (const auto asked = preflights_.find(stream); asked != preflights_.end()) {
    for (const rpc::Preflight& preflight : asked->second.items) add(preflight.pins);
  }
  return distributor_.assign(stream, pins, state);
}

void AgentUpdates::resend_items(StreamId stream, const ClusterState& state) {
  const auto sent = sent_.find(stream);
  if (sent == sent_.end() || !sent->second.assigned) return;
  configuration::ConfigDistributor::Updates items = items_for(stream, state);
  send_items(stream, std::move(items.before));
  send_items(stream, std::move(items.after));
}

void AgentUpdates::send_items(StreamId stream, ConfigUpdate update) {
  if (update.changed.empty() && update.gone.empty()) return;
  effects_.emplace_back(SendFrame{stream, std::move(update)});
}

void AgentUpdates::push_config_items(const ClusterState& state, WallTime wall, Instant now) {
  for (auto& [stream, update] : distributor_.take_keys(state, wall, now))
    send_items(stream, std::move(update));
  for (const StreamId stream : std::exchange(owed_, {})) resend_items(stream, state);
}

void AgentUpdates::push_samples_wanted() {
  for (const auto& [stream, agent] : sessions_.all()) ask_samples(stream, agent);
}

void AgentUpdates::push_preflights(const ClusterState& state,
                                   const std::map<NodeName, std::set<std::string>>& wanted) {
  auto before = std::exchange(preflights_, {});
  for (const auto& [node, workloads] : wanted) {
    const StreamId stream = sessions_.stream_of(node);
    if (stream == 0) continue;
    rpc::Preflights& asked = preflights_[stream];
    for (const std::string& name : workloads) {
      const WorkloadRecord& record = state.workloads.at(name);
      Pins pins = record.pins;
      for (const Pin& pin : failover::newest_secrets(state, download_secrets_of(record.spec))) {
        if (find_pin(pins, pin.source, pin.name) == nullptr)
          pins.insert(std::ranges::lower_bound(pins, pin), pin);
      }
      asked.items.push_back({record.revision, record.spec, std::move(pins),
                             image_builds_of(record, record.revision)});
      if (asked.items.size() == rpc::kPreflightsMax) break;
    }
    if (const auto sent = before.extract(stream); sent && sent.mapped() == asked) continue;
    resend_items(stream, state);
    effects_.emplace_back(SendFrame{stream, asked});
  }
  for (const auto& [stream, asked] : before) {
    if (sessions_.registered(stream) == nullptr) continue;
    effects_.emplace_back(SendFrame{stream, rpc::Preflights{}});
    resend_items(stream, state);
  }
}

void AgentUpdates::ask_samples(StreamId stream, const AgentSession& agent, bool anyway) {
  if (!agent.registered) return;
  const SamplesWanted& wanted = sampling_.wanted_of(agent.node);
  SamplesWanted& asked = sent_[stream].samples;
  if (asked == wanted && !anyway) return;
  asked = wanted;
  effects_.emplace_back(SendFrame{stream, wanted});
}

Instant AgentUpdates::deadline() const {
  return std::min({services_.deadline(), distributor_.deadline(),
                   prefetcher_.has_more() ? prefetch_pacer_.deadline() : kNever});
}

}  // namespace muster::agent
