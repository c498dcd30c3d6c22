#include "failover/reconcile.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/model/legacy_texts.h"
#include "base/quantity.h"
#include "failover/leases/promisers.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::failover {

namespace {

// The agent is new and its probe has said nothing yet.
bool only_adopted(const Placement& placement, const InstanceStatus& status) {
  const InstanceStatus& known = placement.status;
  return !placement.lost && known.phase == Phase::Ready && status.phase == Phase::Running &&
         status.pid == known.pid && status.why == kAdopted && status.probe.empty() &&
         status.standing == known.standing && status.files.turn == known.files.turn &&
         status.files.stale == known.files.stale;
}

InstanceStatus outcome_lost(const Placement& placement) {
  InstanceStatus status = placement.status;
  status.phase = Phase::Done;
  status.failed = true;
  status.why = kOutcomeLostInRestore;
  return status;
}

NodeInfo as_said(const NodeRecord& node) {
  NodeInfo info = node.info;
  info.labels = node.own_labels();
  return info;
}

// Those that are lost come last: one may be back while a hook runs.
std::vector<std::string> other_members(const ClusterState& state, const Placement& member) {
  Placements group = placements_of(state, member.workload);
  std::ranges::stable_partition(group, [](const Placement* one) { return !one->lost; });
  std::vector<std::string> hosts;
  for (const Placement* other : group) {
    const auto node = state.nodes.find(other->node);
    if (other->node == member.node || node == state.nodes.end()) continue;
    const std::string& host = node->second.info.rpc.host;
    if (std::find(hosts.begin(), hosts.end(), host) == hosts.end()) hosts.push_back(host);
  }
  return hosts;
}

// What the instances of a workload need to keep one of them active without a coordinator.
void add_peers(const ClusterState& state, const Placement& self, rpc::Assignment& item) {
  if (self.lease == Duration{0} || self.exclusive) return;
  const Placements all = placements_of(state, self.workload);
  for (const Placement* other : all) {
    if (other->active) item.active_token = other->token;
  }
  // Promises from its own node would say nothing, and would keep a successor waiting for ever.
  const auto elsewhere =
      std::ranges::find_if(all, [&](const Placement* other) { return other->node != self.node; });
  if (elsewhere == all.end() || all.size() > rpc::kLeasePeersMax + 1) return;
  if (self.active && self.promisers) {
    item.peer_list = self.promisers->version;
    for (const Promiser& one : self.promisers->members) {
      if (one.instance != 0 && item.peers.size() < rpc::kLeasePeersMax)
        item.peers.push_back({one.instance, one.gossip});
      if (one.is_required() && one.node != self.node && self.status.newest_peer != 0)
        item.newest_peer = std::max(item.newest_peer, one.instance);
    }
    return;
  }
  if ((*elsewhere)->instance <= self.status.newest_peer) item.newest_peer = self.status.newest_peer;
  for (const Placement* other : all) {
    if (other->instance != self.instance)
      item.peers.push_back({other->instance, promiser_of(state, *other, {}).gossip});
  }
}

// It has served without a break while the masters did not hear it, and no other has taken over.
bool has_stayed_active(const ClusterState& state, const Placement& copy,
                       const rpc::Register& registration) {
  const auto record = state.workloads.find(copy.workload);
  if (copy.active || copy.wanted == Wanted::Stop || record == state.workloads.end()) return false;
  const auto said =
      std::ranges::find(registration.instances, copy.instance, &InstanceStatus::instance);
  if (said == registration.instances.end() || said->standing != Standing::Active || said->paused ||
      said->took_over)
    return false;
  const bool is_back =
      is_out_of_reach(state, copy) && said->phase == Phase::Ready && said->newest_peer != 0;
  return (is_back || record->second.holder_unknown) &&
         std::ranges::none_of(placements_of(state, copy.workload), [](const Placement* one) {
           return one->active && one->status.standing == Standing::Active;
         });
}

}  // namespace

std::optional<rpc::Assignment> assignment_of(const ClusterState& state,
                                             const Placement& placement) {
  // A finished instance is not run again. Its agent is asked for as long as it owes a release.
  const bool is_finished = placement.wanted == Wanted::Run && done(placement);
  if (placement.lost || (is_finished && !placement.status.owes_release)) return std::nullopt;
  rpc::Assignment item;
  item.instance = placement.instance;
  item.token = placement.token;
  item.revision = placement.revision;
  item.wanted = is_finished ? Wanted::Stop : placement.wanted;
  const auto workload = state.workloads.find(placement.workload);
  if (workload != state.workloads.end()) {
    item.spec = spec_of(workload->second, placement.revision);
    item.unmanaged = workload->second.unmanaged;
    item.image_builds = image_builds_of(workload->second, placement.revision);
  } else {
    item.spec.name = placement.workload;  // gone: there is only something to stop
  }
  // What its revision ran may be forgotten: the holder must not count longer than the granter.
  if (placement.lease != Duration{0} && lease_of(item.spec) > placement.lease)
    item.spec.lease = placement.lease;
  if (item.spec.auto_port) item.spec.port = placement.port;
  if (!placement.ports.empty()) item.spec.named_ports = placement.ports;
  item.index = placement.index;
  if (placement.run != 0) {
    item.spec.env["MUSTER_RUN"] = utc_text(placement.scheduled);
    item.spec.env["MUSTER_RUN_NUMBER"] = std::to_string(placement.run);
  }
  item.active = placement.active;
  item.released = placement.released;
  item.permit = placement.permit;
  item.is_release_waived = placement.is_release_waived;
  item.fencing = placement.fencing;
  item.pins = placement.pins;
  item.turn = placement.turn;
  if (item.spec.group) item.members = other_members(state, placement);
  add_peers(state, placement, item);
  return item;
}

std::vector<rpc::Assignment> assignments_of(const ClusterState& state, const NodeName& node) {
  const Placements placed = placements_on(state, node);
  std::vector<rpc::Assignment> items;
  items.reserve(placed.size());
  for (const Placement* placement : placed) {
    if (auto item = assignment_of(state, *placement)) items.push_back(std::move(*item));
  }
  return items;
}

std::vector<InstanceStatus> news(const ClusterState& state, const NodeName& node,
                                 const std::vector<InstanceStatus>& statuses) {
  std::vector<InstanceStatus> fresh;
  for (InstanceStatus status : statuses) {
    // An older master would drop these members.
    if (state.version < kRelease0_13) {
      status.killed_at = {};
      status.killed_after = {};
      status.image.reset();
    }
    const auto found = state.placements.find(status.instance);
    if (found == state.placements.end() || found->second.node != node) continue;
    const InstanceStatus& known = found->second.status;
    const bool stays_done = status.pid == 0 && found->second.wanted == Wanted::Run;
    if (known.phase == Phase::Done && (status.phase == Phase::Done || stays_done)) {
      // A restarted agent has forgotten how it ended, but knows whether its hooks have succeeded.
      InstanceStatus reported = std::exchange(status, known);
      status.owes_release = reported.owes_release;
      status.release_failure = std::move(reported.release_failure);
    } else if (only_adopted(found->second, status)) {
      status.paused = std::exchange(status, known).paused;  // the new agent knows that at once
    }
    if (known != status) fresh.push_back(std::move(status));
  }
  return fresh;
}

std::vector<CommandBody> admit(const ClusterState& state, const rpc::Register& registration) {
  std::vector<CommandBody> commands;
  const NodeName& name = registration.info.name;
  const auto record = state.nodes.find(name);
  if (record == state.nodes.end() || record->second.state != NodeState::Alive ||
      as_said(record->second) != registration.info) {
    commands.emplace_back(NodeUp{registration.info});
  }
  std::vector<InstanceStatus> unknown;
  for (const Placement* copy : placements_on(state, name)) {
    const Placement& placement = *copy;
    const InstanceId id = placement.instance;
    const bool runs = std::ranges::any_of(registration.instances, [&](const auto& s) {
      return s.instance == id && (s.phase != Phase::Stopped || s.owes_release);
    });
    // What has done its work is not to be done again because its node was away.
    const bool ended = placement.status.phase == Phase::Done;
    const bool may_have_run = placement.unconfirmed && !runs && !ended;
    const bool done = (ended || may_have_run) && placement.wanted == Wanted::Run;
    const bool stays = runs || done || holds_successor_back(state, placement);
    if (stays && placement.lost) commands.emplace_back(KeepInstance{id});
    if (placement.lease != Duration{0} && has_stayed_active(state, placement, registration))
      commands.emplace_back(Activate{id, "it has stayed active without the masters"});
    if (!stays && (placement.lost || placement.wanted == Wanted::Stop))
      commands.emplace_back(ForgetInstance{id, "its node is back and does not run it"});
    if (may_have_run && done) unknown.push_back(outcome_lost(placement));
  }
  std::vector<InstanceStatus> fresh = news(state, name, registration.instances);
  fresh.insert(fresh.end(), unknown.begin(), unknown.end());
  if (!fresh.empty()) commands.emplace_back(ReportInstances{std::move(fresh)});
  return commands;
}

}  // namespace muster::failover
