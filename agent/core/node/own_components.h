// Tracks which components of this agent work, as their drivers have reported.
//
// A core; owned by OwnHealth. Heartbeats carry the result to the coordinator.
#pragma once

#include <map>
#include <string>

#include "agent/core/events.h"

namespace muster::agent {

class OwnComponents {
 public:
  explicit OwnComponents(const WallAnchor& started) : started_(started.at) {}

  // Returns true if the component is new or its state has changed.
  bool on(const ComponentChanged& event, WallTime now);
  // Sets rpc::NodeHealth::components and is_starting.
  void report(rpc::NodeHealth& health, Instant now) const;
  // All components, including those that work.
  [[nodiscard]] const std::map<std::string, ComponentFault>& all() const { return all_; }

 private:
  Instant started_;
  std::map<std::string, ComponentFault> all_;
};

}  // namespace muster::agent
