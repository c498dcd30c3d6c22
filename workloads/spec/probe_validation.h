// Validates a probe, for workloads and checks.
//
// Pure functions. The paths of problems are the YAML keys. Regular expressions are not compiled
// here, but where they are read and where they are run.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/probe.h"
#include "base/problem.h"

namespace muster::workloads {

enum class ProbeOwner {
  Check,
  Workload,
  WorkloadWithPort,  // the workload's port is the probe's default port
};

// `prefix` starts the path of each problem, such as "readiness.".
[[nodiscard]] std::vector<Problem> probe_problems(const std::string& prefix, const ProbeSpec& probe,
                                                  ProbeOwner owner);

// Sets scheme, host, port and path. Fails with InvalidArgument unless `url` is an HTTP or HTTPS
// URL.
[[nodiscard]] Status parse_probe_url(std::string_view url, ProbeSpec& out);

}  // namespace muster::workloads
