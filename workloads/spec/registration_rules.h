// Validates registered services, their checks, and tags.
//
// Pure; used for definitions from clients and from other agents. The paths of problems are Consul's
// keys.
#pragma once

#include <string>
#include <vector>

#include "base/model/check.h"
#include "base/model/registration.h"
#include "base/problem.h"

namespace muster::workloads {

[[nodiscard]] std::vector<Problem> tag_problems(const std::string& path,
                                                const std::vector<std::string>& tags);
[[nodiscard]] std::vector<Problem> problems(const Registration& service);
// Pre: spec.registered is set.
[[nodiscard]] std::vector<Problem> registered_check_problems(const CheckSpec& spec);

}  // namespace muster::workloads
