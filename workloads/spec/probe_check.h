// Validates a probe, for workloads and checks.
//
// Pure functions. Paths are the YAML keys. Patterns are compiled where they are read and run.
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
  WorkloadWithPort,  // which is the probe's by default
};

// `prefix`: what the paths begin with, such as "readiness.".
[[nodiscard]] std::vector<Problem> probe_problems(const std::string& prefix, const ProbeSpec& probe,
                                                  ProbeOwner owner);

// Sets scheme, host, port and path. InvalidArgument: it is not an HTTP or HTTPS URL.
[[nodiscard]] Status parse_probe_url(std::string_view url, ProbeSpec& out);

// The key that holds ProbeOptions::pattern.
[[nodiscard]] std::string_view pattern_key(ProbeKind kind);

}  // namespace muster::workloads
