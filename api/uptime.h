// Adds uptime and outages to responses of the JSON API.
//
// Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "base/model/cluster_state.h"

namespace muster::agent {

// Sets "uptime_24h" and "uptime_30d".
void add_uptime(const UptimeHistory& history, WallTime now, nlohmann::json& out);
[[nodiscard]] nlohmann::json days_json(const UptimeHistory& history, WallTime now);
// Sets both uptime fields, "days" and "outages". The workload may have been deleted.
void add_availability(const ClusterState& state, const std::string& workload, WallTime now,
                      nlohmann::json& out);

[[nodiscard]] nlohmann::json outage_json(const Outage& outage, WallTime now);

}  // namespace muster::agent
