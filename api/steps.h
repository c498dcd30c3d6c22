// Builds the timelines of the JSON API: the steps that led to a state, and how long each took.
//
// Pure functions of the recorded decisions, only for api/*.cpp. Each returns the newest
// kStepsMax steps, oldest first.
#pragma once

#include <cstddef>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/model/cluster_state.h"

namespace muster::agent {

inline constexpr std::size_t kStepsMax = 1000;

// The steps of a workload and its instances, or only of the instance with the number `instance`.
// Includes the events of their nodes and of the mass-failure brake in that time.
[[nodiscard]] nlohmann::json workload_steps(const ClusterState& state, const std::string& workload,
                                            const std::string& instance);
// The times at which alerts with this name fired and resolved. Each is preceded by the latest
// events of the alert's subject.
[[nodiscard]] nlohmann::json alert_steps(const ClusterState& state, const std::string& name,
                                         const std::string& id = {});

}  // namespace muster::agent
