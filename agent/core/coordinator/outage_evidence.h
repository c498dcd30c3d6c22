// What a coordinator knows about when nodes fell silent, and about their clocks.
//
// A core; it outlives the terms of its master.
#pragma once

#include <map>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/outage_finder.h"

namespace muster::agent {

class OutageEvidence {
 public:
  void on_silent_since(const NodeName& node, Instant since);
  void on_registered(const NodeName& node, const std::vector<rpc::LastSeen>& seen,
                     const Sightings& sightings, Instant now);
  // Until then the last coordinator would have noticed a node that failed.
  void set_watched_until(Instant until) { watched_until_ = until; }
  // Valid for as long as this object and `sessions` are.
  [[nodiscard]] OutageFinder::Evidence at(const WallAnchor& clock, Instant term_began,
                                          const AgentSessions& sessions) const;

 private:
  std::map<NodeName, Instant> silent_since_;
  std::map<NodeName, std::map<InstanceId, Instant>> stopped_serving_;  // before a reboot
  Instant watched_until_{};
};

}  // namespace muster::agent
