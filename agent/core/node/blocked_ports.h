// Does a firewall keep one of this agent's ports or protocols from working?
//
// A core; owned by Node. It says so when one way to another agent works and another does not.
#pragma once

#include <string>

#include "agent/core/node/session.h"
#include "health/membership/swim.h"

namespace muster::agent {

class BlockedPorts {
 public:
  // Cheap: it looks again only every few seconds. True: text() has changed.
  [[nodiscard]] bool look(const Session& session, const health::Swim& swim, Instant now);
  [[nodiscard]] const std::string& text() const { return text_; }  // for people; empty: none is

 private:
  [[nodiscard]] static std::string of_rpc(const Session& session, const health::Swim& swim,
                                          Instant now);
  [[nodiscard]] std::string of_gossip(const Session& session, const health::Swim& swim,
                                      Instant now);
  void count_datagrams(const health::SwimCounters& counters);

  Instant next_look_{};
  bool registered_ = false;
  Instant unseen_since_ = kNever;  // the coordinator, by gossip, while this agent is registered
  health::SwimCounters counted_;
  int looks_without_udp_ = 0;
  std::string text_;
};

}  // namespace muster::agent
