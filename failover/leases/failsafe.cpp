#include "failover/leases/failsafe.h"

#include <algorithm>
#include <utility>

namespace muster::failover {

using gossip::LeaseMessage;
using gossip::LeaseMessageKind;

Failsafe::Failsafe(InstanceId instance, Duration lease, Instant agent_started)
    : instance_(instance),
      times_{lease},
      quiet_until_(agent_started + times_.wait()),
      promised_until_(quiet_until_) {}

void Failsafe::on_assignment(const rpc::Assignment& assignment) {
  assigned_ = true;
  peer_list_ = assignment.peer_list;
  follows_ = std::max(follows_, assignment.active_token);
  if (assignment.active_token != 0 || promised_to_.empty()) promised_to_ = assignment.peers;
  if (std::exchange(peers_, assignment.peers) != assignment.peers) promises_.clear();
  enabled_ = std::ranges::any_of(
      peers_, [&](const rpc::LeasePeer& peer) { return peer.instance <= assignment.newest_peer; });
}

std::optional<SendLeaseMessage> Failsafe::promise(const LeaseMessage& request, Instant now) {
  const auto peer = std::ranges::find(promised_to_, request.from, &rpc::LeasePeer::instance);
  if (peer == promised_to_.end() || now < quiet_until_) return std::nullopt;
  if (request.token != follows_ || request.lease > times_.lease) return std::nullopt;
  promised_until_ = now + times_.wait();
  return SendLeaseMessage{peer->gossip,
                          {LeaseMessageKind::Promise, instance_, request.from, request.token,
                           request.sent_at_ns, request.lease}};
}

std::vector<SendLeaseMessage> Failsafe::request(bool active, const WorkloadLease& lease,
                                                Instant now) {
  request_at_ = kNever;
  const bool lasts = lease.held(now) || (lease.paused() && peer_list_ != 0);
  if (!active || !enabled_ || !lasts || lease.token() == 0) {
    promises_.clear();
    return {};
  }
  request_at_ = std::max(lease.overdue_at(), requested_ + times_.renew_every());
  if (now < request_at_) return {};
  requested_ = now;
  request_at_ = now + times_.renew_every();
  std::vector<SendLeaseMessage> requests;
  requests.reserve(peers_.size());
  for (const rpc::LeasePeer& peer : peers_) {
    requests.push_back({peer.gossip,
                        {LeaseMessageKind::Request, instance_, peer.instance, lease.token(),
                         now.time_since_epoch().count(), times_.lease}});
  }
  return requests;
}

void Failsafe::on_promise(const LeaseMessage& promise, WorkloadLease& lease, Instant now) {
  const Instant sent_at{Duration(promise.sent_at_ns)};
  const bool asked = request_at_ != kNever && sent_at <= requested_;
  if (!asked || (lease.paused() && peer_list_ == 0) || promise.token != lease.token()) return;
  if (std::ranges::find(peers_, promise.from, &rpc::LeasePeer::instance) == peers_.end()) return;
  Instant& latest = promises_.try_emplace(promise.from, sent_at).first->second;
  latest = std::max(latest, sent_at);
  if (promises_.size() < peers_.size()) return;
  const auto oldest =
      std::ranges::min_element(promises_, {}, [](const auto& entry) { return entry.second; });
  lease.renew_by_promises(oldest->second, now);
}

// New peers are reported only under a coordinator's lease. A lease that is based on promises may
// lack the promise of a peer that was added since.
InstanceId Failsafe::newest_peer(InstanceId before, const WorkloadLease& lease) const {
  if (!assigned_ || !lease.rests_on_coordinator()) return before;
  const auto newest = std::ranges::max_element(peers_, {}, &rpc::LeasePeer::instance);
  return newest == peers_.end() ? 0 : std::max(before, newest->instance);
}

}  // namespace muster::failover
