// How does a workload stand, by what an agent says of it?
//
// Driver, for cli_*.cpp alone: the JSON library is only declared here. All take a workload or one
// of its copies as GET /v1/workloads has them.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/model/workload.h"

namespace muster::agent {

// "ready", "failed", "lost"...
[[nodiscard]] std::string phase_of(const nlohmann::json& copy);
// What is to be known of a copy that is ready; empty: nothing.
[[nodiscard]] std::string remark_on(const nlohmann::json& copy);
// What keeps it from being ready, else why it is where it is.
[[nodiscard]] std::string why_of(const nlohmann::json& copy);
// During a change "2 of 3 at revision 3"; empty: there is none.
[[nodiscard]] std::string progress_of(const nlohmann::json& workload);
// Of a copy of the newest revision that will not get ready by itself: which, why and, on a second
// line, what helps; empty: there is none.
[[nodiscard]] std::string failure_of(const nlohmann::json& workload);
// "web: 2 of 3 ready, revision 3"
[[nodiscard]] std::string standing_of(const nlohmann::json& workload);
// A line for each reason why a copy finds no node.
[[nodiscard]] std::string reasons_of(const nlohmann::json& workload);

// Prints workloads::command_warnings() on stderr, and returns them.
std::vector<std::string> warn_of_shell_syntax(const std::vector<WorkloadSpec>& specs);

}  // namespace muster::agent
