// How do the parts of the JSON API write their JSON?
//
// Pure functions for api/*.cpp alone: the library is only declared here.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "api/response.h"
#include "api/view.h"

namespace muster::agent {

// Text that is not UTF-8 is shown with U+FFFD where it is not. Ends with a newline.
[[nodiscard]] std::string json_text(const nlohmann::json& value);
[[nodiscard]] ApiResponse ok_json(const nlohmann::json& body);
// null for the moment that means none.
[[nodiscard]] nlohmann::json time_json(WallTime at);
[[nodiscard]] nlohmann::json event_json(const EventRecord& event);
[[nodiscard]] nlohmann::json setbacks_json(const Setbacks& setbacks);
// {"sets": {NAME: version}, "secrets": {...}}
[[nodiscard]] nlohmann::json versions_json(const Pins& pins);
// {NAME: NUMBER}; null for a port without a number.
[[nodiscard]] nlohmann::json ports_json(const NamedPorts& ports);
// With the index of the state that it is from.
[[nodiscard]] ApiResponse indexed(ApiResponse response, const ClusterState& state);
// {NAME: [...], "stale", "index"}.
[[nodiscard]] ApiResponse listing(const char* name, nlohmann::json list, const MasterView& master);
// The same with the fields of `body` beside it.
[[nodiscard]] ApiResponse listing(const char* name, nlohmann::json list, const MasterView& master,
                                  nlohmann::json body);

}  // namespace muster::agent
