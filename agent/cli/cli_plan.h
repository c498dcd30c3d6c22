// How is "what if" printed?
//
// A driver (stdout, an agent's API).
#pragma once

#include <string>

#include "agent/cli/cli_client.h"

namespace muster::agent {

Exit show_forecast(const Target& target, const std::string& query);  // of GET /v1/plan

}  // namespace muster::agent
