// How does muster answer those who take it for an Alertmanager?
//
// Pure; each answers a route below kAlertmanagerPath, as api/v2/openapi.yaml of Alertmanager 0.25
// has it. Keys that a body has beyond those are passed over, as they are there.
#pragma once

#include <string_view>

#include "agent/api/request.h"

namespace muster::agent {

inline constexpr std::string_view kAlertmanagerPath = "/alertmanager/";
inline constexpr std::string_view kAmAlertsPath = "/alertmanager/api/v2/alerts";
inline constexpr std::size_t kAmValuesMax = 256'000;  // of JSON in one body: some 10,000 alerts

[[nodiscard]] ApiResponse am_status(const ViewRead& read);
// Only the version of the API: karma looks for it there.
[[nodiscard]] ApiResponse am_metrics(const ViewRead& read);
[[nodiscard]] ApiResponse am_receivers(const ViewRead& read);
[[nodiscard]] ApiResponse am_alerts(const ViewRead& read);
[[nodiscard]] ApiResponse am_groups(const ViewRead& read);
[[nodiscard]] ApiResponse am_silences(const ViewRead& read);
[[nodiscard]] ApiResponse am_silence(const ViewRead& read);

// alertmanager_writes.cpp
[[nodiscard]] ApiResponse am_post_alerts(Request& request);
[[nodiscard]] ApiResponse am_post_silence(Request& request);
// A problem as its clients read one: a string of JSON.
[[nodiscard]] ApiResponse am_problem(ApiResponse response);
// A body of JSON as Go reads it: with U+FFFD for each byte that is no UTF-8, and for half a
// surrogate pair. Scripts make both when they cut a text short.
[[nodiscard]] std::string am_mended(std::string body);
// As alerting::from_iso8601(). 0: it is not said, by an empty text or by Go's year 1.
[[nodiscard]] Result<WallTime> am_time(std::string_view text);
// The alerts of a POST. One without an end has ends_at 0. InvalidArgument: `body` is no list.
// `problems` names the first alert that is left out, and why.
[[nodiscard]] Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body,
                                                                   WallTime now,
                                                                   std::string& problems);

}  // namespace muster::agent
