// Prints the list of problems and the uptime of workloads and checks, for several commands.
//
// A driver (an agent's API).
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "agent/cli/cli_client.h"

namespace muster::agent {

// One problem on one line, without its output and its remedy.
[[nodiscard]] std::string problem_line(const nlohmann::json& problem);
// What the program last printed, each line behind `prefix`.
[[nodiscard]] std::string output_lines(const nlohmann::json& problem, const std::string& prefix);

// For `muster status`: a line with the number of problems, and then the first of them.
[[nodiscard]] std::string all_problems_text(const Target& target);
// For `muster why`: those that concern `subject`, such as "workload/web". Empty: there are none.
[[nodiscard]] std::string problems_text(const Target& target, const std::string& subject);

// Rounded down: 100% means that it never failed. `key`: "uptime_24h" or "uptime_30d".
[[nodiscard]] std::string uptime_text(const nlohmann::json& subject, const char* key);
[[nodiscard]] std::string both_uptimes_text(const nlohmann::json& subject);
// A line for each of a workload's `most` latest outages, oldest first.
[[nodiscard]] std::string outages_text(const nlohmann::json& workload, std::size_t most);

}  // namespace muster::agent
