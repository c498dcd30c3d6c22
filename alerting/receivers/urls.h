// Validates the URL of an alert receiver.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace muster::alerting {

// Whether `url` starts with http:// or https://, has a host, has no spaces, and is not too long.
[[nodiscard]] bool is_http_url(std::string_view url);
// Describes what is wrong with an IPv6 address in `url`, or returns "". A zone identifier is
// allowed, and refers to an interface of this node. The message quotes only the host and port. Pre:
// is_http_url().
[[nodiscard]] std::string url_problem(std::string_view url);

}  // namespace muster::alerting
