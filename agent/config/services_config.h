// What about `dns`, `services`, `router` and `consul` of a configuration cannot work?
//
// Pure: a part of problems() in agent/config/config.h.
#pragma once

#include <vector>

#include "agent/config/config.h"
#include "base/problem.h"

namespace muster::agent {

[[nodiscard]] std::vector<Problem> services_problems(const Config& config);

}  // namespace muster::agent
