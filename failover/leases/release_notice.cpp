#include "failover/leases/release_notice.h"

#include <utility>

namespace muster::failover {
namespace {

constexpr Duration kNoticeRepeatInterval = std::chrono::milliseconds(500);
constexpr Duration kNoticeRepeatDuration = std::chrono::seconds(5);
constexpr std::size_t kSendersMax = 2 * rpc::kLeasePeersMax;

}  // namespace

std::vector<SendLeaseMessage> ReleaseNotice::step(const std::vector<rpc::LeasePeer>& peers,
                                                  bool alone, Instant now) {
  if (now < send_at_) return {};
  if (alone) repeats_from_ = now;
  send_at_ = now < repeats_from_ + kNoticeRepeatDuration ? now + kNoticeRepeatInterval : kNever;
  std::vector<SendLeaseMessage> messages;
  messages.reserve(peers.size());
  for (const rpc::LeasePeer& peer : peers) {
    messages.push_back({peer.gossip,
                        {gossip::LeaseMessageKind::GaveUp, instance_, peer.instance, 0,
                         gave_up_.time_since_epoch().count()}});
  }
  return messages;
}

bool ReleaseNotice::is_new_notice(const gossip::LeaseMessage& message) {
  if (!heard_.contains(message.from) && heard_.size() == kSendersMax) heard_.erase(heard_.begin());
  return std::exchange(heard_[message.from], message.sent_at_ns) != message.sent_at_ns;
}

}  // namespace muster::failover
