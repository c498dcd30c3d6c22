// Describes the state of a workload and its instances as text.
//
// A driver, only for cli_*.cpp: the JSON library is only forward-declared here. The functions take
// a workload or an instance in the format of GET /v1/workloads.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/model/workload.h"

namespace muster::agent {

// Returns a phase such as "ready", "failed" or "lost".
[[nodiscard]] std::string phase_of(const nlohmann::json& instance);
// Returns a remark about a ready instance, or an empty string if there is none.
[[nodiscard]] std::string remark_on(const nlohmann::json& instance);
// Returns why the instance is not ready, or otherwise why it was placed on its node.
[[nodiscard]] std::string why_of(const nlohmann::json& instance);
// Returns text such as "2 of 3 at revision 3" during a rollout, and otherwise an empty string.
[[nodiscard]] std::string progress_of(const nlohmann::json& workload);
// Describes an instance of the newest revision that will not become ready automatically: its ID,
// the reason and, on a second line, the remedy. Empty if there is no such instance.
[[nodiscard]] std::string failure_of(const nlohmann::json& workload);
// Returns a line such as "web: 2 of 3 ready, revision 3".
[[nodiscard]] std::string workload_status_line(const nlohmann::json& workload);
// Returns one line for each reason why an instance cannot be placed.
[[nodiscard]] std::string reasons_of(const nlohmann::json& workload);

// Prints workloads::command_warnings() on stderr, and returns them.
std::vector<std::string> warn_of_shell_syntax(const std::vector<WorkloadSpec>& specs);

}  // namespace muster::agent
