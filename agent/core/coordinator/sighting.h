// Membership's view of each node, as the coordinator uses it.
//
// Plain values.
#pragma once

#include <map>
#include <string>

#include "base/ids.h"
#include "base/model/gossip.h"
#include "base/time.h"

namespace muster::agent {

// The state of a node according to membership, with the evidence for that state.
struct Sighting {
  gossip::MemberState state = gossip::MemberState::Alive;
  std::string evidence;
  Address rpc{};           // RPC address of the agent that was seen; empty if unknown
  Instant silent_since{};  // an estimate; only for a node that is not alive
};
using Sightings = std::map<NodeName, Sighting>;

// Returns null if the node is unknown to membership, or is neither alive nor suspected.
[[nodiscard]] inline const Sighting* seen_alive(const Sightings& sightings, const NodeName& node) {
  const auto found = sightings.find(node);
  if (found == sightings.end()) return nullptr;
  const gossip::MemberState state = found->second.state;
  const bool alive = state == gossip::MemberState::Alive || state == gossip::MemberState::Suspect;
  return alive ? &found->second : nullptr;
}

}  // namespace muster::agent
