// How does the JSON API tell the steps that led to something, and how long each took?
//
// Pure functions of the record of decisions, for agent/api/*.cpp alone. Each gives a list, oldest
// first, of the newest kStepsMax.
#pragma once

#include <cstddef>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/model/cluster_state.h"

namespace muster::agent {

inline constexpr std::size_t kStepsMax = 1000;

// Of a workload and its copies, or of the one with the number `instance`, with what happened to
// their nodes and to the brake meanwhile.
[[nodiscard]] nlohmann::json workload_steps(const ClusterState& state, const std::string& workload,
                                            const std::string& instance);
// When alerts of this name fired and were over, each after what last happened to what it is about.
[[nodiscard]] nlohmann::json alert_steps(const ClusterState& state, const std::string& name,
                                         const std::string& id = {});

}  // namespace muster::agent
