// Computes how often the agents of a large cluster send heartbeats, and how fast they reconnect.
//
// Pure functions of the number of nodes. They apply to agents that are not masters and need no
// lease.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/model/rpc.h"

namespace muster::agent {

// The time that the coordinator needs to process one message from each agent, at 2,500 a second.
[[nodiscard]] constexpr Duration time_to_read_all(std::size_t nodes) {
  return std::chrono::microseconds(400) * static_cast<Duration::rep>(nodes);
}

// HeartbeatAck::slack_ms: the time that these agents add to their heartbeat interval.
[[nodiscard]] constexpr Duration heartbeat_slack(std::size_t nodes) {
  return std::max(time_to_read_all(nodes), rpc::kHeartbeatInterval) - rpc::kHeartbeatInterval;
}

// HeartbeatAck::reconnect_ms. Zero for up to 500 agents, because that many TLS handshakes hardly
// delay a lease renewal.
[[nodiscard]] constexpr Duration reconnect_wait(std::size_t nodes) {
  return nodes <= 500 ? Duration{0} : time_to_read_all(nodes);
}

// The time that a new coordinator adds to its usual timeouts, so that all agents can register.
[[nodiscard]] constexpr Duration time_to_register(std::size_t nodes) {
  return 10 * reconnect_wait(nodes);
}

}  // namespace muster::agent
