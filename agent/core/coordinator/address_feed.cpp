#include "agent/core/coordinator/address_feed.h"

#include <algorithm>
#include <utility>

#include "base/model/floating_ip.h"
#include "failover/state/revisions.h"

namespace muster::agent {
namespace {

bool has_its_addresses(const Placement& placement) {
  if (!placement.leased() || placement.lost || placement.wanted == Wanted::Stop) return false;
  return placement.exclusive ? placement.status.pid != 0
                             : placement.status.standing == Standing::Active;
}

}  // namespace

rpc::AddressHolders AddressFeed::take_moves(const ClusterState& state, Instant now) {
  rpc::AddressHolders moves;
  if (!own_.ip.empty()) holders_.try_emplace(own_.ip, Holder{own_.node, now});
  state.placements.changes_since(seen_, [&](const auto* /*was*/, const auto* is) {
    if (is == nullptr || !has_its_addresses(is->second)) return;
    const Placement& placement = is->second;
    const auto record = state.workloads.find(placement.workload);
    if (record == state.workloads.end()) return;
    for (const IpAddress& ip :
         floating_ips(failover::spec_of(record->second, placement.revision))) {
      Holder& holder = holders_[ip.text()];
      if (holder.node == placement.node) continue;
      holder = {placement.node, now, !holder.node.empty()};
      moves.items.push_back({ip.text(), placement.node, Duration{0}, holder.has_moved});
    }
  });
  seen_ = state.placements;
  return moves;
}

void AddressFeed::push(const ClusterState& state, Instant now) {
  if (const rpc::AddressHolders moves = take_moves(state, now); !moves.items.empty()) {
    for (const auto& [stream, agent] : sessions_.all()) {
      if (!new_streams_.contains(stream)) send(stream, moves);
    }
  }
  const std::set<StreamId> new_streams = std::exchange(new_streams_, {});
  if (new_streams.empty() || holders_.empty()) return;
  rpc::AddressHolders all;
  for (const auto& [ip, holder] : holders_)
    all.items.push_back({ip, holder.node, now - holder.since, holder.has_moved});
  for (const StreamId stream : new_streams) send(stream, all);
}

void AddressFeed::send(StreamId stream, const rpc::AddressHolders& frame) {
  const auto agent = sessions_.all().find(stream);
  if (agent != sessions_.all().end() && agent->second.registered)
    effects_.emplace_back(SendFrame{stream, frame});
}

}  // namespace muster::agent
