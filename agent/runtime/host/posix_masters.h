// Whom does an agent ask for the coordinator after a restart, when no master of its configuration
// runs?
//
// Driver (POSIX): a text file in the data directory, one master a line, "NAME HOST:PORT". It
// blocks: not for the control thread. What is lost with it is found again in the configuration or
// by gossip.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/rpc.h"

namespace muster::agent {

// Empty when there is no such file yet. InvalidArgument names the first line that is none.
[[nodiscard]] Result<std::vector<rpc::MasterAddress>> load_masters(const std::string& path);
// The whole file or none of it; durable when it returns.
[[nodiscard]] Status save_masters(const std::string& path,
                                  const std::vector<rpc::MasterAddress>& masters);

}  // namespace muster::agent
