#include "agent/core/node/membership.h"

#include <algorithm>

namespace muster::agent {
namespace {

gossip::Meta card_meta(const NodeInfo& info) {
  gossip::Meta meta;
  meta.master = info.master;
  meta.zone = info.zone;
  meta.rpc = info.rpc;
  meta.http = info.http;
  meta.version = info.version;
  meta.labels = gossip::labels_digest(info.labels);
  return meta;
}

gossip::Claim self_claim(const NodeInfo& info) {
  gossip::Claim claim;
  claim.name = info.name;
  claim.card =
      std::make_shared<const gossip::Card>(gossip::Card{info.name, info.gossip, card_meta(info)});
  return claim;
}

}  // namespace

Membership::Membership(const health::SwimOptions& options, const std::string& cluster,
                       const NodeInfo& self, Rng& rng, Instant now)
    : name_(self.name), swim_(options, cluster, self_claim(self), now, rng) {}

void Membership::on(const PacketArrived& event, Instant now) {
  last_heard_ = now;
  swim_.on_packet(event.from, event.packet, now);
  witness_.on_heard(event.packet.from);
}

void Membership::on(const SyncArrived& event, Instant now) {
  last_heard_ = now;
  swim_.on_sync_request(event.exchange, event.sync, now, event.from);
}

void Membership::on(const SyncEnded& event, Instant now) {
  if (event.sync) {
    last_heard_ = now;
    swim_.on_sync_reply(event.id, *event.sync, now);
  } else {
    swim_.on_sync_failed(event.id, now);
  }
}

void Membership::on(const StreamPingEnded& event, Instant now) {
  if (event.answer) last_heard_ = now;
  swim_.on_stream_ping_ended(event.sequence, event.answer ? &*event.answer : nullptr, now);
}

void Membership::advertise(const NodeInfo& self, Instant now) {
  swim_.set_meta(card_meta(self), now);
}

void Membership::on_registered(const NodeName& coordinator, Instant now) {
  const health::Member* member = swim_.members().find(coordinator);
  if (!swim_.joined() || member == nullptr || !is_live(*member)) swim_.join({}, now);
}

void Membership::record(const health::MemberChanged& change, Instant now) {
  ++member_changes_;
  history_.record(change, now);
}

void Membership::tick(Instant now) {
  swim_.tick(now);
  witness_.tick(now);
}

Instant Membership::deadline() const { return std::min(swim_.deadline(), witness_.deadline()); }

discovery::MemberUpdate Membership::directory_update(const health::MemberChanged& change) const {
  const health::Member& member = change.now;
  discovery::MemberUpdate update{member.name(), member.state,
                                 change.before && is_live(*change.before)};
  if (member.state == gossip::MemberState::Failed) {
    const health::MemberTable& table = swim_.members();
    for (const health::Member& one : table) update.live += is_live(one) ? 1U : 0U;
    update.in_silence = last_heard_ < change.evidence.suspected_at;
  }
  return update;
}

std::vector<rpc::MasterAddress> Membership::claimed_masters() const {
  std::vector<rpc::MasterAddress> masters;
  for (const health::Member& member : swim_.members()) {
    const bool counts = member.meta().master && is_live(member) && !member.meta().rpc.host.empty();
    if (counts && masters.size() < rpc::kMastersMax && member.name() != name_) {
      masters.push_back({member.name(), member.meta().rpc});
    }
  }
  return masters;
}

// The list is cached, because even in a large cluster few members change in a second. A change
// without a MemberChanged (a raised incarnation, a forgotten tombstone, a change of this node)
// shows in the digest or in the size of the table.
std::shared_ptr<const MemberViews> Membership::member_views() const {
  const health::MemberTable& table = swim_.members();
  if (shown_.views && shown_.changes == member_changes_ && shown_.digest == table.digest() &&
      shown_.size == table.size()) {
    return shown_.views;
  }
  auto views = std::make_shared<MemberViews>();
  for (const health::Member& member : table) {
    views->emplace_hint(views->end(), member.name(),
                        MemberView{member.name(), member.state, member.incarnation, member.gossip(),
                                   member.meta(), member.since, swim_.accuser_of(member.name())});
  }
  shown_ = {views, member_changes_, table.digest(), table.size()};
  return views;
}

void Membership::describe(View& view) const {
  view.joined = swim_.joined();
  view.unreached_by_udp = swim_.unreached_by_udp();
  view.members = member_views();
  view.history = history_.events();
  view.gossip = swim_.counters();
  view.outsiders = swim_.outsiders();
  view.flaps = history_.flaps();
  view.member_changes = member_changes_;
  view.health_score = swim_.health_score();
}

}  // namespace muster::agent
