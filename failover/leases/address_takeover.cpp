#include "failover/leases/address_takeover.h"

#include <algorithm>

namespace muster::failover {
namespace {

// Between the attempts of two instances: more than the check for a duplicate address takes.
constexpr Duration kStagger = std::chrono::milliseconds(400);
constexpr Duration kTellEvery = std::chrono::milliseconds(500);  // that it has given up
constexpr Duration kTellFor = std::chrono::seconds(5);

}  // namespace

std::vector<TellPeer> AddressTakeover::step(const Situation& situation,
                                            const std::vector<rpc::LeasePeer>& peers,
                                            WorkloadLease& lease, Instant now) {
  due_ = kNever;
  if (!situation.ready) {
    if (claim_ == Claim::Taken) claim_ = Claim::None;
    return {};
  }
  if (claim_ == Claim::Yielded && now >= advertised_ + times_.lease) claim_ = Claim::None;
  if (claim_ == Claim::Yielded) due_ = advertised_ + times_.lease;
  const bool holds = shall_be_active(situation.chosen) && lease.held(now);
  if (holds) {
    due_ = std::max(lease.overdue_at(), renewed_ + times_.renew_every());
  } else if (situation.alone_since != kNever) {
    const auto before = std::ranges::count_if(
        peers, [&](const rpc::LeasePeer& peer) { return peer.instance < instance_; });
    due_ = std::max(situation.alone_since, advertised_) + times_.lease + before * kStagger;
  }
  if (now < due_ || claim_ == Claim::Yielded) return {};
  if (!holds) claim_ = Claim::Taken;
  lease.renew_alone(now);
  renewed_ = now;
  due_ = std::max(lease.overdue_at(), now + times_.renew_every());
  std::vector<TellPeer> advertisements;
  if (!lease.has_address()) return advertisements;
  advertisements.reserve(peers.size());
  for (const rpc::LeasePeer& peer : peers) {
    advertisements.push_back(
        {peer.gossip, {gossip::LeaseMessageKind::Advertisement, instance_, peer.instance}});
  }
  return advertisements;
}

std::vector<TellPeer> AddressTakeover::follow_address(bool has,
                                                      const std::vector<rpc::LeasePeer>& peers,
                                                      const WorkloadLease& lease, Instant now) {
  if (std::exchange(has_alone_, has && !lease.rests_on_coordinator()) && !has)
    tell_at_ = gave_up_ = now;
  if (has) tell_at_ = kNever;
  if (now < tell_at_) return {};
  tell_at_ = now < gave_up_ + kTellFor ? now + kTellEvery : kNever;
  std::vector<TellPeer> messages;
  messages.reserve(peers.size());
  for (const rpc::LeasePeer& peer : peers) {
    messages.push_back({peer.gossip,
                        {gossip::LeaseMessageKind::GaveUp, instance_, peer.instance, 0,
                         gave_up_.time_since_epoch().count()}});
  }
  return messages;
}

void AddressTakeover::on_advertisement(InstanceId from, const WorkloadLease& lease, Instant now) {
  advertised_ = now;
  const bool on_its_own = lease.held(now) && !lease.rests_on_coordinator();
  if (on_its_own && (from < instance_ || !lease.has_address())) claim_ = Claim::Yielded;
}

}  // namespace muster::failover
