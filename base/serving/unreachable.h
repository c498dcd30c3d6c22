// Nodes that the coordinator finds unreachable on some port or protocol.
//
// Plain values; not a part of the replicated state.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/time.h"

namespace muster {

inline constexpr std::chrono::seconds kUnreachableFor{15};  // the delay before any notification

struct UnreachableNode {
  std::string why;
  WallTime since{};
  // If true, the node's certificate has expired and `why` has the remedy. Otherwise a port is
  // blocked.
  bool has_expired = false;
};
using UnreachableNodes = std::map<NodeName, UnreachableNode>;

}  // namespace muster
