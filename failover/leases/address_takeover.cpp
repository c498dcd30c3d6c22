#include "failover/leases/address_takeover.h"

#include <algorithm>

namespace muster::failover {
namespace {

// The delay between the takeover attempts of two instances. It is longer than duplicate address
// detection takes.
constexpr Duration kStagger = std::chrono::milliseconds(400);

}  // namespace

void AddressTakeover::renew(const Situation& situation, const std::vector<rpc::LeasePeer>& peers,
                            WorkloadLease& lease, Instant now) {
  due_ = kNever;
  if (!situation.ready) {
    if (claim_ == Claim::Taken) claim_ = Claim::None;
    return;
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
  if (now < due_ || claim_ == Claim::Yielded) return;
  if (!holds) claim_ = Claim::Taken;
  lease.renew_alone(now);
  renewed_ = now;
  due_ = std::max(lease.overdue_at(), now + times_.renew_every());
}

std::vector<SendLeaseMessage> AddressTakeover::step(const Situation& situation,
                                                    const std::vector<rpc::LeasePeer>& peers,
                                                    WorkloadLease& lease, Instant now) {
  renew(situation, peers, lease, now);
  const bool holds = situation.ready && lease.held(now) && lease.has_address();
  if (!holds) advertise_at_ = kNever;
  if (!holds || (advertise_at_ != kNever && now < advertise_at_)) return {};
  advertise_at_ = now + times_.renew_every();
  const std::uint64_t token = lease.rests_on_coordinator() ? lease.token() : 0;
  std::vector<SendLeaseMessage> advertisements;
  advertisements.reserve(peers.size());
  for (const rpc::LeasePeer& peer : peers) {
    advertisements.push_back(
        {peer.gossip, {gossip::LeaseMessageKind::Advertisement, instance_, peer.instance, token}});
  }
  return advertisements;
}

void AddressTakeover::on_advertisement(const gossip::LeaseMessage& message,
                                       const WorkloadLease& lease, Instant now) {
  advertised_ = now;
  const bool on_its_own = lease.held(now) && !lease.rests_on_coordinator();
  if (on_its_own && (message.token != 0 || message.from < instance_ || !lease.has_address()))
    claim_ = Claim::Yielded;
}

}  // namespace muster::failover
