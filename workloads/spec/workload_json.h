// Writes a workload as JSON, with the same keys as its YAML file.
//
// Pure. parse_workloads() (workloads/spec/yaml_workload.h) reads the result back to the same
// workload.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "base/model/workload.h"

namespace muster::workloads {

// Empty strings and unset ports are omitted.
[[nodiscard]] nlohmann::json to_json(const WorkloadSpec& spec);

}  // namespace muster::workloads
