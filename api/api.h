// What does an agent answer to those who read its JSON API?
//
// Pure functions from a View to a response, so that the control thread (for other agents) and the
// HTTP server (for its clients) answer alike. Outside text (paths, queries, what workloads wrote
// into events) may be anything, also not UTF-8: it is bounded and escaped, nothing throws.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "api/request.h"
#include "base/error.h"
#include "base/model/instance_index.h"

namespace muster::agent {

// The answer to a GET of /healthz, /readyz or /v1/* but for what is not in a View
// (FromAgent in api/routes.h). Of a stream it is what there is now. Nothing
// when the path is about the cluster's state, which this agent does not have: then the coordinator
// must be asked. `query` is without the question mark.
[[nodiscard]] std::optional<ApiResponse> answer_read(const View& view, std::string_view path,
                                                     std::string_view query);

// The answers to some of its routes, for api/routes.cpp.
[[nodiscard]] ApiResponse healthy(const ViewRead& read);
[[nodiscard]] ApiResponse readiness(const ViewRead& read);
[[nodiscard]] ApiResponse agent_status(const ViewRead& read);
[[nodiscard]] ApiResponse member_list(const ViewRead& read);
[[nodiscard]] ApiResponse node_list(const ViewRead& read);
[[nodiscard]] ApiResponse brake_status(const ViewRead& read);
[[nodiscard]] ApiResponse event_list(const ViewRead& read);
[[nodiscard]] ApiResponse scrape_targets(const ViewRead& read);

// One of /v1/nodes, with the copies that it has.
[[nodiscard]] nlohmann::json node_json(const NodeRecord& record, const Placements& placed);

// The answer of an agent that could not ask the coordinator.
[[nodiscard]] ApiResponse no_coordinator(const View& view);
// {"results": [...]}, what a change of workloads answers.
[[nodiscard]] std::string results_json(const std::vector<std::string>& results, bool changed);
// One of the cluster's events as JSON, on one line.
[[nodiscard]] std::string event_text(const EventRecord& event);

}  // namespace muster::agent
