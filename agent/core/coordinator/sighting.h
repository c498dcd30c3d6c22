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

// What membership knows of a node, with what it can say about why.
struct Sighting {
  gossip::MemberState state = gossip::MemberState::Alive;
  std::string evidence;
  Address rpc{};           // of the agent that was seen; empty: not known
  Instant silent_since{};  // of one that is not alive; an estimate
};
using Sightings = std::map<NodeName, Sighting>;

// Null: it is not seen, or neither alive nor suspected.
[[nodiscard]] inline const Sighting* seen_alive(const Sightings& sightings, const NodeName& node) {
  const auto found = sightings.find(node);
  if (found == sightings.end()) return nullptr;
  const gossip::MemberState state = found->second.state;
  const bool alive = state == gossip::MemberState::Alive || state == gossip::MemberState::Suspect;
  return alive ? &found->second : nullptr;
}

}  // namespace muster::agent
