// Determines the newest command version that every master can read.
//
// Core. A master stops when its log has a command that is too new for it, and cannot start again
// until it is upgraded. So no command is proposed that any master cannot read: a client's request
// is refused, and the cluster's own commands wait.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

struct CommonVersion {
  std::uint32_t version = kStateVersion;  // all masters read it; at most this agent's version
  // The master with the lowest version; empty if no master is older than this agent.
  NodeName oldest{};
  std::string runs{};  // that master's muster version; empty if it has not registered yet
};

// A master that is not in the cluster state counts as the oldest that can take part.
[[nodiscard]] CommonVersion common_version(const ClusterState& state,
                                           const std::map<NodeName, Address>& masters);

// Fails with Conflict, naming the oldest master, if that master cannot read `body`. Fails with
// Unavailable while that is unknown, as in the first moments of a cluster.
[[nodiscard]] Status check_readable(const CommandBody& body, const CommonVersion& common);

}  // namespace muster::agent
