// Asks the other masters, from the command line, whether they still have their consensus logs.
//
// A driver (Asio, through agent/net/asio_rpc). Blocks for at most two seconds.
#pragma once

#include <string>
#include <vector>

#include "agent/config/config.h"
#include "base/ids.h"

namespace muster::agent {

enum class MasterPresence {
  Absent,   // nothing accepts the connection
  Emptied,  // the agent has no log of this cluster, so it cannot vote
  Foreign,  // a master of another cluster answers
  Present,  // any other result: the master may still hold the cluster's state
};

// Connects to all `others` at once, as the master that `config` describes, and returns a result for
// each. `self` is the ID of that master's log.
[[nodiscard]] std::vector<MasterPresence> probe_masters(const Config& config,
                                                        const std::string& cluster_id,
                                                        MasterId self,
                                                        const std::vector<Address>& others);

}  // namespace muster::agent
