// Finds the workloads and the nodes whose output `muster logs` can read.
//
// A driver (an agent's API). With Target::own_node, both come from that agent alone, and so need no
// quorum.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/error.h"
#include "cli/cli_target.h"

namespace muster::agent {

struct LogNode {
  std::string address;  // HTTP
  std::string state;
};
using LogNodes = std::map<std::string, LogNode>;

[[nodiscard]] Result<LogNodes> log_nodes(const Target& target);

// The workloads with their instances, in the form of /v1/workloads.
[[nodiscard]] Result<std::vector<nlohmann::json>> log_workloads(const Target& target);

// The string under `key`, not escaped for a terminal. Empty if there is none.
[[nodiscard]] std::string raw_text(const nlohmann::json& object, const char* key);

}  // namespace muster::agent
