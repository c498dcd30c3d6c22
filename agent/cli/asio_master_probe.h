// Asks another master, from the command line, whether it still has its consensus log.
//
// A driver (Asio, through agent/net/asio_rpc). Blocks for at most two seconds.
#pragma once

#include <string>

#include "agent/config/config.h"
#include "base/ids.h"

namespace muster::agent {

enum class MasterPresence {
  Absent,   // nobody accepts the connection
  Emptied,  // an agent answers that it has no log of this cluster, so it cannot vote
  Foreign,  // a master of another cluster answers
  Present,  // anything else: when in doubt, it may hold the cluster's state
};

// Speaks as the master that `config` describes, whose log has the id `self`.
[[nodiscard]] MasterPresence probe_master(const Config& config, const std::string& cluster_id,
                                          MasterId self, const Address& rpc);

}  // namespace muster::agent
