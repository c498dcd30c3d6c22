// The part of Node that maintains the list of services, and tries masters that announce themselves.
#include <algorithm>
#include <utility>

#include "agent/core/node/node.h"
#include "base/model/floating_ip.h"

namespace muster::agent {

void Node::on_services(const ServiceUpdate& update, Instant now) {
  directory_.on_services(update, wall_.wall_at(now));
  supervisor_.on_services(directory_.list(), now);
}

void Node::on_address_holders(const rpc::AddressHolders& holders) {
  if (address_holders_.size() > kPlacementRecordsMax) address_holders_.clear();
  for (const rpc::AddressHolder& holder : holders.items) {
    const std::optional<IpAddress> ip = parse_ip(holder.ip);
    if (!ip) continue;
    const NodeName before = std::exchange(address_holders_[*ip], holder.node);
    if (before != holder.node && (holder.has_moved || !before.empty()))
      emit(EndConnections{*ip, holder.held_for});
  }
}

bool Node::request_drains(Instant now) {
  if (!session_.registered()) return false;
  std::optional<DrainRequests> requests = drains_.take_requests(supervisor_.drains());
  if (!requests) return false;
  if (session_.peer_reads() >= kRelease0_11) {
    session_.send(std::move(*requests));
    return false;
  }
  DrainsDone unconfirmed;  // an older coordinator would close the stream
  for (const Drain& drain : requests->items) unconfirmed.items.push_back({drain.id});
  supervisor_.on_drains_done(unconfirmed, now);
  return true;
}

void Node::on_drain_questions(const DrainQuestions& questions) {
  if (std::optional<InspectDrains> order = drains_.on_questions(questions)) emit(std::move(*order));
}

void Node::on(const DrainsInspected& event, Instant /*now*/) {
  if (std::optional<DrainAnswers> answers = drains_.on_checked(event))
    session_.send(std::move(*answers));
}

// The coordinator does not report a takeover, so this node records its own.
void Node::note_takeover(const InstanceStatus& status) {
  const auto instance = supervisor_.instances().find(status.instance);
  if (instance == supervisor_.instances().end()) return;
  const WorkloadSpec& spec = instance->second.spec();
  if (spec.without_quorum != WithoutQuorum::Takeover) return;
  const NodeName& self = options_.info.name;
  for (const IpAddress& ip : floating_ips(spec)) {
    if (status.took_over) on_address_holders({{{ip.text(), self, Duration{0}, true}}});
    const bool has_lost_it = !status.took_over && status.standing == Standing::Standby;
    if (has_lost_it && address_holders_[ip] == self) address_holders_.erase(ip);
  }
}

void Node::update_directory(const health::MemberChanged& change, Instant now) {
  const health::Member& member = change.now;
  discovery::MemberUpdate update{member.name(), member.state,
                                 change.before && is_live(*change.before)};
  if (member.state == gossip::MemberState::Failed) {
    const health::MemberTable& table = swim_.members();
    for (const health::Member& one : table) update.live += is_live(one) ? 1U : 0U;
    update.in_silence = last_heard_ < change.evidence.suspected_at;
  }
  directory_.on_member(update, wall_.wall_at(now), now);
}

void Node::on(const MastersAnnounced& event, Instant now) {
  if (session_.registered()) return;
  for (const discovery::Announcement& one :
       announcements_.due(event.found, options_.cluster, cluster_id(), now)) {
    session_.try_once({one.node, one.rpc});
    tried_announced_ = true;
  }
}

// Like Config::seeds(), but with the last known masters, because all configured masters may be
// gone.
void Node::join_masters(Instant now) {
  std::vector<Address> seeds = options_.join;
  for (const rpc::MasterAddress& master : masters_) {
    seeds.push_back({master.rpc.host, options_.info.gossip.port});
  }
  swim_.join(seeds, now);
}

}  // namespace muster::agent
