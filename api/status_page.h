// The public status page. The coordinator renders the state of all checks and workloads that have a
// public name, and any agent builds the full page around that.
//
// Pure. The page contains only those names, states and times.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/response.h"
#include "base/time.h"

namespace muster::agent {

struct View;

// Agents read this path from the coordinator without a token. It is not an API route.
inline constexpr std::string_view kStatusPagePath = "/v1/status-page";

[[nodiscard]] ApiResponse public_status(const View& view);  // the body is an HTML fragment

struct PublicStatus {
  std::string html;
  WallTime received_at{};
  bool is_old = false;
};
[[nodiscard]] std::string status_page(std::string_view title,
                                      const std::optional<PublicStatus>& status);

}  // namespace muster::agent
