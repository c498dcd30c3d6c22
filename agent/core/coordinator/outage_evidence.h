// Records when nodes fell silent and how their clocks differ, as input for OutageFinder.
//
// A core; kept across the terms of its master.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/outage_finder.h"

namespace muster::agent {

class OutageEvidence {
 public:
  explicit OutageEvidence(std::string cluster) : cluster_(std::move(cluster)) {}

  void on_silent_since(const NodeName& node, Instant since);
  void on_registered(const NodeName& node, const std::vector<rpc::LastSeen>& seen,
                     const Sightings& sightings, Instant now);
  // Until this time, the previous coordinator would have noticed a node failure.
  void set_watched_until(Instant until) { watched_until_ = until; }
  [[nodiscard]] Instant watched_until() const { return watched_until_; }
  // The result is valid for as long as this object and `sessions` exist.
  [[nodiscard]] OutageFinder::Evidence at(const WallAnchor& clock, Instant term_began,
                                          const AgentSessions& sessions) const;

 private:
  std::string cluster_;
  std::map<NodeName, Instant> silent_since_;
  // When each instance stopped serving before its node rebooted.
  std::map<NodeName, std::map<InstanceId, Instant>> stopped_serving_;
  Instant watched_until_{};
};

}  // namespace muster::agent
