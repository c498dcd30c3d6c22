// Examines this machine for `muster doctor`, when no agent can report on the cluster.
#pragma once

#include <string>
#include <vector>

#include "cli/doctor_findings.h"

namespace muster::agent {

// Examines the node's configuration, its certificate, and its connectivity to the masters of that
// configuration. If `master` is not empty, tests the connectivity to that master instead. `master`
// is the HOST[:PORT] of an API, as for `muster join`.
[[nodiscard]] std::vector<Finding> examine_this_node(const std::string& config_file,
                                                     const std::string& master);

}  // namespace muster::agent
