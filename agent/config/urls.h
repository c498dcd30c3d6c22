// Can a receiver be called at this URL?
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace muster::agent {

// It begins with http:// or https://, names a host, and is one word of bounded length.
[[nodiscard]] bool is_http_url(std::string_view url);
// What is wrong with an address of IPv6 in it; empty: nothing. A zone may be there: it is this
// node's own. It quotes host and port, and nothing else of it. Pre: is_http_url().
[[nodiscard]] std::string url_problem(std::string_view url);

}  // namespace muster::agent
