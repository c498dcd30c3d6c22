// Determines which resource limits a node can enforce on its instances.
//
// Pure functions of what the node reports about itself. NodeInfo::limits has "memory" if the node
// enforces that limit, and "memory: REASON" if it does not. The same goes for "cpu" and "pids".
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/workload.h"

namespace muster::workloads {

inline constexpr const char* kLimitNames[] = {"cpu", "memory", "pids"};

// Whether `limits` sets the limit with this name.
[[nodiscard]] bool sets_limit(const Limits& limits, std::string_view name);

// Builds NodeInfo::limits. `unenforced` maps the name of a limit to the reason why the node does
// not enforce it. The node enforces the rest of kLimitNames.
[[nodiscard]] std::vector<std::string> limits_text(
    const std::map<std::string, std::string>& unenforced);

// A message that says why the node does not enforce this limit. Nothing if the node enforces it.
[[nodiscard]] std::optional<std::string> why_unenforced(const NodeInfo& node,
                                                        std::string_view name);

}  // namespace muster::workloads
