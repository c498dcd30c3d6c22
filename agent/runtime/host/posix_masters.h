// Stores the known masters, so that a restarted agent finds the coordinator even if none of the
// masters in its configuration is running.
//
// A driver (POSIX). The file is in the data directory and has one "NAME HOST:PORT" line per master.
// The functions block, so they are not for the control thread. If the file is lost, the agent finds
// the masters through its configuration or by gossip.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/rpc.h"

namespace muster::agent {

// Empty if the file does not exist yet. An InvalidArgument error names the first invalid line.
[[nodiscard]] Result<std::vector<rpc::MasterAddress>> load_masters(const std::string& path);
// Replaces the file atomically. The file is durable when this returns.
[[nodiscard]] Status save_masters(const std::string& path,
                                  const std::vector<rpc::MasterAddress>& masters);

}  // namespace muster::agent
