// Validates the `dns`, `services`, `router`, `consul` and `status_page` settings of an agent.
//
// Pure. problems() in agent/config/config.h calls it.
#pragma once

#include <vector>

#include "agent/config/config.h"
#include "base/problem.h"

namespace muster::agent {

[[nodiscard]] std::vector<Problem> services_problems(const Config& config);

}  // namespace muster::agent
