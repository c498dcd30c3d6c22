// Writes probes and checks as JSON, with the same keys as their YAML files.
//
// Pure. parse_manifest() reads the result back to the same value.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "base/model/check.h"

namespace muster::workloads {

[[nodiscard]] nlohmann::json to_json(const ProbeSpec& probe);  // for a workload's probe
[[nodiscard]] nlohmann::json to_json(const CheckSpec& spec);

}  // namespace muster::workloads
