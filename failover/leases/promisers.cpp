#include "failover/leases/promisers.h"

#include <algorithm>

#include "base/model/floating_ip.h"
#include "base/model/rpc.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

using State = Promiser::State;

const Placement* find_instance(const Placements& all, InstanceId instance) {
  const auto found = std::ranges::find(all, instance, &Placement::instance);
  return found == all.end() ? nullptr : *found;
}

bool is_in_reach(const ClusterState& state, const NodeName& name) {
  const auto node = state.nodes.find(name);
  return node != state.nodes.end() && node->second.state != NodeState::Failed &&
         !node->second.cut_off;
}

bool can_promise(const ClusterState& state, const Placement* peer) {
  return peer != nullptr && peer->wanted == Wanted::Run && !done(*peer) &&
         !is_out_of_reach(state, *peer);
}

// A promise from the holder's own node is lost together with the holder.
bool counts_for(const Placement& holder, const Promiser& one) {
  return one.is_required() && one.node != holder.node;
}

// True if the holder has received the whole list, and its lease comes from the coordinator.
bool has_confirmed(const ClusterState& state, const Placement& holder, const Promisers& list) {
  if (!holder.active || holder.status.newest_peer == 0 || is_out_of_reach(state, holder))
    return false;
  return list.version != 0 && holder.status.peer_list == list.version;
}

// Updates `members` after the holder has confirmed the list. An instance leaves the list only if
// another instance can promise in its place. Until then, the listed instance is the only way to
// fence a holder that is out of reach.
void take_confirmation(const ClusterState& state, const Placement& holder, const Placements& all,
                       std::vector<Promiser>& members) {
  std::erase_if(members, [](const Promiser& one) { return one.instance == 0; });
  for (Promiser& one : members) {
    if (one.state == State::Added) one.state = State::Asked;
  }
  const bool has_another = std::ranges::any_of(members, [&](const Promiser& one) {
    return one.state == State::Asked && one.node != holder.node &&
           can_promise(state, find_instance(all, one.instance));
  });
  std::erase_if(members, [&](const Promiser& one) {
    return has_another && one.state != State::Asked &&
           !can_promise(state, find_instance(all, one.instance));
  });
}

void follow_instances(const ClusterState& state, const Placements& all, const IsGone& is_gone,
                      std::vector<Promiser>& members) {
  std::erase_if(members, [&](const Promiser& one) {
    return !one.is_required() && !can_promise(state, find_instance(all, one.instance));
  });
  for (Promiser& one : members) {
    const Placement* peer = find_instance(all, one.instance);
    if (can_promise(state, peer)) one = promiser_of(state, *peer, one.state);
    if (!one.is_required() || one.state == State::Withheld) continue;
    const bool never_again =
        peer == nullptr || (peer->wanted == Wanted::Stop && peer->status.phase == Phase::Stopped);
    const auto node = state.nodes.find(one.node);
    const bool is_same_machine =
        node != state.nodes.end() && node->second.info.gossip == one.gossip;
    const bool has_ended =
        never_again && is_same_machine && is_gone && is_gone(one.node, one.instance);
    one.state = has_ended                  ? State::Withheld
                : can_promise(state, peer) ? State::Asked
                                           : State::Leaving;
  }
}

// Whether it is uncertain that the holder still needs the promise of `peer`. After a restore, the
// holder may have dropped an instance from its list since the snapshot, but not an instance that
// has kept running.
bool is_only_assumed(const ClusterState& state, const Placement& holder, const Placement* peer) {
  const auto record = state.workloads.find(holder.workload);
  return record != state.workloads.end() && record->second.holder_unknown &&
         (peer == nullptr || peer->status.follows == 0);
}

// True if the holder has to confirm the list again.
bool needs_confirmation(const std::vector<Promiser>& before, const std::vector<Promiser>& now) {
  return std::ranges::any_of(now, [&](const Promiser& one) {
    return one.state != State::Asked && std::ranges::find(before, one) == before.end();
  });
}

}  // namespace

bool is_out_of_reach(const ClusterState& state, const Placement& placement) {
  const auto node = state.nodes.find(placement.node);
  return placement.lost || node == state.nodes.end() || node->second.cut_off;
}

bool may_stay_active(const Placement& holder) {
  if (holder.status.newest_peer == 0) return false;
  return !holder.promisers ||
         std::ranges::any_of(holder.promisers->members,
                             [&](const Promiser& one) { return counts_for(holder, one); });
}

bool has_possible_holder(const ClusterState& state, const NodeName& node) {
  return std::ranges::any_of(placements_on(state, node),
                             [&](const Placement* one) { return may_stay_active(*one); });
}

Promiser promiser_of(const ClusterState& state, const Placement& peer, Promiser::State as) {
  const auto node = state.nodes.find(peer.node);
  return {peer.instance, peer.node, as,
          node == state.nodes.end() ? Address{} : node->second.info.gossip};
}

std::vector<Promiser> promisers_of(const ClusterState& state, const Placement& holder,
                                   const Placements& all) {
  std::vector<Promiser> members;
  if (holder.promisers) {
    members = holder.promisers->members;
  } else {  // the holder was sent all other instances, and has reported the newest
    for (const Placement* other : all) {
      if (other->instance != holder.instance && other->instance <= holder.status.newest_peer)
        members.push_back(promiser_of(state, *other, State::Asked));
    }
    if (std::ranges::none_of(members, [&](const Promiser& one) { return counts_for(holder, one); }))
      members.insert(members.begin(), {0, "", State::Leaving});
  }
  for (Promiser& one : members) {
    const Placement* peer = find_instance(all, one.instance);
    if (peer == nullptr || !one.is_required()) continue;
    if (peer->status.follows > holder.token || done(*peer)) one.state = State::Withheld;
  }
  return members;
}

HolderFence fence_of(const ClusterState& state, const Placement& holder, const Placement& successor,
                     const Placements& all) {
  using Kind = HolderFence::Kind;
  HolderFence fence;
  if (!is_out_of_reach(state, holder)) fence = {Kind::Reachable, holder.node};
  for (const Promiser& one : promisers_of(state, holder, all)) {
    const Placement* peer = find_instance(all, one.instance);
    if (!one.is_required() || is_only_assumed(state, holder, peer)) continue;
    if (one.instance == successor.instance) return {Kind::Successor};
    if (one.state == State::Withheld)
      fence = {Kind::Withheld, is_in_reach(state, one.node) ? one.node : ""};
    if (fence.kind == Kind::None && peer != nullptr && !is_out_of_reach(state, *peer))
      fence = {Kind::Reachable, peer->node};
  }
  return fence;
}

std::string unfenced_text(const Placement& holder) {
  return instance_text(holder) +
         " may still be active, and all instances that it knows are out of reach too: if " +
         holder.node + " is off, run `muster node forget " + holder.node + "`";
}

BoxedOptional<Promisers> next_promisers(const ClusterState& state, const Placement& holder,
                                        const Placements& all, const IsGone& is_gone) {
  const bool is_promoted = holder.status.newest_peer != 0;
  const WorkloadSpec& spec = spec_of(state.workloads.at(holder.workload), holder.revision);
  const Promisers before = holder.promisers.value_or({});
  Promisers next = before;
  if (next.addresses.empty()) {
    for (const IpAddress& ip : floating_ips(spec)) next.addresses.push_back(ip.text());
  }
  if (!is_promoted && (!holder.active || spec.without_quorum != WithoutQuorum::Stay)) {
    // An instance that is not fenced keeps its addresses without any promise.
    if (!may_run_unfenced(holder) || next.addresses.empty()) return {};
    return Promisers{.addresses = std::move(next.addresses)};
  }
  next.members = is_promoted ? promisers_of(state, holder, all) : std::vector<Promiser>();
  if (next.members.size() > rpc::kLeasePeersMax) next.members.resize(rpc::kLeasePeersMax);
  if (next.members == before.members && has_confirmed(state, holder, before))
    take_confirmation(state, holder, all, next.members);
  follow_instances(state, all, is_gone, next.members);
  for (const Placement* other : all) {
    if (!holder.active || next.members.size() == rpc::kLeasePeersMax) break;
    if (other->instance != holder.instance && can_promise(state, other) &&
        std::ranges::count(next.members, other->instance, &Promiser::instance) == 0)
      next.members.push_back(promiser_of(state, *other, State::Added));
  }
  if (before.version == 0 || needs_confirmation(before.members, next.members))
    next.version = std::max(before.version, state.index) + 1;
  return next;
}

}  // namespace muster::failover
