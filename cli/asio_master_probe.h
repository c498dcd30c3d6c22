// Asks another master, from the command line, whether it still has its consensus log.
//
// A driver (Asio, through agent/net/asio_rpc). Blocks for at most two seconds.
#pragma once

#include <string>

#include "agent/config/config.h"
#include "base/ids.h"

namespace muster::agent {

enum class MasterPresence {
  Absent,   // nothing accepts the connection
  Emptied,  // the agent has no log of this cluster, so it cannot vote
  Foreign,  // a master of another cluster answers
  Present,  // any other result: the master may still hold the cluster's state
};

// Connects to `rpc` as the master that `config` describes. `self` is the ID of that master's log.
[[nodiscard]] MasterPresence probe_master(const Config& config, const std::string& cluster_id,
                                          MasterId self, const Address& rpc);

}  // namespace muster::agent
