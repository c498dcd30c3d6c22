#include "agent/core/coordinator/address_feed.h"

#include <algorithm>
#include <utility>

#include "base/model/floating_ip.h"
#include "failover/state/revisions.h"

namespace muster::agent {
namespace {

bool has_its_addresses(const Placement& copy) {
  if (!copy.leased() || copy.lost || copy.wanted == Wanted::Stop) return false;
  return copy.exclusive ? copy.status.pid != 0 : copy.status.standing == Standing::Active;
}

}  // namespace

rpc::AddressHolders AddressFeed::take_moves(const ClusterState& state, Instant now) {
  rpc::AddressHolders moves;
  if (!own_.ip.empty()) holders_.try_emplace(own_.ip, Holder{own_.node, now});
  state.placements.changes_since(seen_, [&](const auto* /*was*/, const auto* is) {
    if (is == nullptr || !has_its_addresses(is->second)) return;
    const Placement& copy = is->second;
    const auto record = state.workloads.find(copy.workload);
    if (record == state.workloads.end()) return;
    for (const IpAddress& ip : floating_ips(failover::spec_of(record->second, copy.revision))) {
      Holder& holder = holders_[ip.text()];
      if (holder.node == copy.node) continue;
      holder = {copy.node, now, !holder.node.empty()};
      moves.items.push_back({ip.text(), copy.node, Duration{0}, holder.has_moved});
    }
  });
  seen_ = state.placements;
  return moves;
}

void AddressFeed::push(const ClusterState& state, Instant now) {
  if (const rpc::AddressHolders moves = take_moves(state, now); !moves.items.empty()) {
    for (const auto& [stream, agent] : sessions_.all()) {
      if (!ungreeted_.contains(stream)) send(stream, moves);
    }
  }
  const std::set<StreamId> ungreeted = std::exchange(ungreeted_, {});
  if (ungreeted.empty() || holders_.empty()) return;
  rpc::AddressHolders all;
  for (const auto& [ip, holder] : holders_)
    all.items.push_back({ip, holder.node, now - holder.since, holder.has_moved});
  for (const StreamId stream : ungreeted) send(stream, all);
}

void AddressFeed::send(StreamId stream, const rpc::AddressHolders& frame) {
  const auto agent = sessions_.all().find(stream);
  if (agent != sessions_.all().end() && agent->second.registered &&
      agent->second.info.state_version >= kPromisersSince)
    effects_.emplace_back(SendFrame{stream, frame});
}

}  // namespace muster::agent
