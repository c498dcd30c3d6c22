// Detects a firewall that blocks one of this agent's ports or protocols.
//
// A core; owned by OwnHealth. It reports a problem when another agent is reachable by one port or
// protocol, but not by another.
#pragma once

#include <string>

#include "agent/core/node/session.h"
#include "health/membership/swim.h"

namespace muster::agent {

class BlockedPorts {
 public:
  // Does its work only every few seconds, so it is cheap to call. Returns true if text() has
  // changed.
  [[nodiscard]] bool update(const Session& session, const health::Swim& swim, Instant now);
  // The problem, for people; empty if nothing is blocked.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  [[nodiscard]] static std::string of_rpc(const Session& session, const health::Swim& swim,
                                          Instant now);
  [[nodiscard]] std::string of_gossip(const Session& session, const health::Swim& swim,
                                      Instant now);
  void count_datagrams(const health::SwimCounters& counters);

  Instant next_update_{};
  bool registered_ = false;
  // Since when gossip has not seen the coordinator, although this agent is registered.
  Instant unseen_since_ = kNever;
  health::SwimCounters counted_;
  int rounds_without_udp_ = 0;
  std::string text_;
};

}  // namespace muster::agent
