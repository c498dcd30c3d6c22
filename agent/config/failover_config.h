// Validates the `failover` and `node.volumes` settings of an agent.
//
// Pure. problems() in agent/config/config.h calls it.
#pragma once

#include <vector>

#include "agent/config/config.h"
#include "base/problem.h"

namespace muster::agent {

[[nodiscard]] std::vector<Problem> failover_problems(const Config& config);

}  // namespace muster::agent
