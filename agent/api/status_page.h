// The public status page: what the coordinator says of all that has a public name, and the page
// that any agent makes of that.
//
// Pure. It has nothing but those names, states and times.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/api/response.h"
#include "base/time.h"

namespace muster::agent {

struct View;

// Agents read it from the coordinator, without a token. It is no route of the API.
inline constexpr std::string_view kStatusPagePath = "/v1/status-page";

[[nodiscard]] ApiResponse public_status(const View& view);  // its body is a part of the page

struct PublicStatus {
  std::string html;
  WallTime received_at{};
  bool is_old = false;
};
[[nodiscard]] std::string status_page(std::string_view title,
                                      const std::optional<PublicStatus>& status);

}  // namespace muster::agent
