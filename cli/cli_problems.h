// Formats the list of problems and the uptime of workloads and checks, for several commands.
//
// A driver (an agent's API).
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/cli_client.h"

namespace muster::agent {

// Formats a problem as one line, without its output and its remedy.
[[nodiscard]] std::string problem_line(const nlohmann::json& problem);
// Returns the program's last output, with `prefix` before each line.
[[nodiscard]] std::string output_lines(const nlohmann::json& problem, const std::string& prefix);

// For `muster status`: a line with the number of problems, followed by the first few problems.
[[nodiscard]] std::string all_problems_text(const Target& target);
// For `muster why`: the problems of `subject`, such as "workload/web". Empty if there are none.
[[nodiscard]] std::string problems_text(const Target& target, const std::string& subject);

// Formats an uptime, rounded down so that 100% means no failure at all. `key` is "uptime_24h" or
// "uptime_30d".
[[nodiscard]] std::string uptime_text(const nlohmann::json& subject, const char* key);
[[nodiscard]] std::string both_uptimes_text(const nlohmann::json& subject);
// Returns one line for each of the latest outages of a workload or a check, oldest first, up to
// `most` lines.
[[nodiscard]] std::string outages_text(const nlohmann::json& workload, std::size_t most);

}  // namespace muster::agent
