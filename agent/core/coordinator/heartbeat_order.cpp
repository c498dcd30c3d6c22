#include "agent/core/coordinator/heartbeat_order.h"

#include <algorithm>

namespace muster::agent {
namespace {

// Heartbeats that waited in one socket are read together, ahead of older ones in other sockets.
constexpr Duration kReadTogether = std::chrono::milliseconds(20);
// The estimated arrival time gains 1/kCatchUp of each interval, so that it adapts when the network
// becomes slower.
constexpr int kCatchUp = 16;

}  // namespace

void HeartbeatOrder::on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now) {
  const Duration sent(beat.sent_at_ns);
  const auto [entry, first] = last_.try_emplace(stream, Last{sent, now, now});
  Last& last = entry->second;
  if (!first) {
    due_.erase({last.next_due, stream});
    const Duration since = std::clamp(sent - last.sent, Duration{0}, now - last.arrived);
    last.arrived = std::min(now, last.arrived + since + since / kCatchUp);
    if (now - last.read > kReadTogether) read_up_to_ = std::max(read_up_to_, last.arrived);
  }
  last.sent = sent;
  last.read = now;
  last.next_due = last.arrived + rpc::kHeartbeatInterval + rpc::slack_of(beat.slack_ms);
  due_.emplace(last.next_due, stream);
}

void HeartbeatOrder::on_closed(StreamId stream) {
  if (const auto last = last_.extract(stream)) due_.erase({last.mapped().next_due, stream});
}

std::vector<StreamId> HeartbeatOrder::take_overdue(Duration grace) {
  std::vector<StreamId> overdue;
  while (!due_.empty() && due_.begin()->first + grace <= read_up_to_)
    overdue.push_back(due_.extract(due_.begin()).value().second);
  return overdue;
}

}  // namespace muster::agent
