// The Alertmanager-compatible API, for clients such as Prometheus, amtool and Grafana.
//
// Pure. Each handler serves a route below kAlertmanagerPath, as specified by api/v2/openapi.yaml of
// Alertmanager 0.25. Unknown keys in a body are ignored, as Alertmanager does.
#pragma once

#include <string_view>

#include "api/request.h"

namespace muster::agent {

inline constexpr std::string_view kAlertmanagerPath = "/alertmanager/";
inline constexpr std::string_view kAmAlertsPath = "/alertmanager/api/v2/alerts";
inline constexpr std::size_t kAmValuesMax = 256'000;  // JSON values per body: about 10,000 alerts

[[nodiscard]] ApiResponse am_status(const ViewRead& read);
// Has only the API version, because the karma dashboard reads the version from the metrics.
[[nodiscard]] ApiResponse am_metrics(const ViewRead& read);
[[nodiscard]] ApiResponse am_receivers(const ViewRead& read);
[[nodiscard]] ApiResponse am_alerts(const ViewRead& read);
[[nodiscard]] ApiResponse am_groups(const ViewRead& read);
[[nodiscard]] ApiResponse am_silences(const ViewRead& read);
[[nodiscard]] ApiResponse am_silence(const ViewRead& read);

// Defined in alertmanager_writes.cpp:
[[nodiscard]] ApiResponse am_post_alerts(Request& request);
[[nodiscard]] ApiResponse am_post_silence(Request& request);
// Converts an error response to the format that Alertmanager's clients expect: a JSON string.
[[nodiscard]] ApiResponse am_problem(ApiResponse response);
// Sanitizes a JSON body as Go does: U+FFFD replaces each invalid UTF-8 byte and each unpaired
// surrogate. Scripts produce both when they truncate a text.
[[nodiscard]] std::string am_sanitize_json(std::string body);
// Like alerting::from_iso8601(). Returns 0 for an unset time: an empty text or Go's year 1.
[[nodiscard]] Result<WallTime> am_time(std::string_view text);
// Parses the alerts of a POST. An alert without an end time has ends_at 0. Fails with
// InvalidArgument if `body` is not a list. `problems` names the first skipped alert and the reason.
[[nodiscard]] Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body,
                                                                   WallTime now,
                                                                   std::string& problems);

}  // namespace muster::agent
