// Can a node hold instances to their limits?
//
// Pure functions of what the node says of itself. NodeInfo::limits has "memory" where it can, and
// "memory: why" where it cannot; so with "cpu" and "pids".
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

// Whether `limits` sets the one of this name.
[[nodiscard]] bool sets_limit(const Limits& limits, std::string_view name);

// `unkept`: by name, why the node does not keep it. It keeps the others of kLimitNames.
[[nodiscard]] std::vector<std::string> limits_text(
    const std::map<std::string, std::string>& unkept);

// Why the node does not keep the limit of this name, for people; nothing: it does.
[[nodiscard]] std::optional<std::string> why_unkept(const NodeInfo& node, std::string_view name);

}  // namespace muster::workloads
