// Nodes of which a port or protocol is blocked, as the coordinator finds them.
//
// Plain values; not a part of the replicated state.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/time.h"

namespace muster {

inline constexpr std::chrono::seconds kUnreachableFor{15};  // before anybody is notified

struct UnreachableNode {
  std::string why;
  WallTime since{};
  bool has_expired =
      false;  // its certificate has, and `why` has the remedy; else a port is blocked
};
using UnreachableNodes = std::map<NodeName, UnreachableNode>;

}  // namespace muster
