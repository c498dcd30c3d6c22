// How is a workload written with the keys of its file?
//
// Pure. What parse_workloads() makes of it again (workloads/spec/yaml_workload.h) is the same
// workload.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "base/model/workload.h"

namespace muster::workloads {

// Texts and ports that say nothing are left out.
[[nodiscard]] nlohmann::json to_json(const WorkloadSpec& spec);

}  // namespace muster::workloads
