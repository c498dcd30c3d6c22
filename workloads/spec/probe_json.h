// Writes probes and checks with the keys of their files.
//
// Pure. parse_manifest() reads the result back to the same value.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "base/model/check.h"

namespace muster::workloads {

[[nodiscard]] nlohmann::json to_json(const ProbeSpec& probe);  // of a workload
[[nodiscard]] nlohmann::json to_json(const CheckSpec& spec);

}  // namespace muster::workloads
