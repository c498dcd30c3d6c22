// Prints the forecast of a dry run.
#pragma once

#include <functional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/cli_client.h"

namespace muster::agent {

using WouldChange = std::function<Result<bool>(const nlohmann::json& forecast)>;
// Prints the forecast of GET /v1/plan for a command's --dry-run. JSON output also has `changed`.
Exit show_dry_run(const Target& target, const std::string& query, const WouldChange& would_change);

}  // namespace muster::agent
