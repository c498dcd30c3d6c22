// Serves the files of the web UI, and decides which browser origins may make changes.
//
// Pure. Headers are untrusted input.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/response.h"

namespace muster::agent {

struct PageOptions {
  // off, read, or full (users may make the changes that their role allows)
  std::string mode = "read";
  std::string url;  // the public URL of the web UI; empty means this agent's address
};

// Serves a compressed file of api/embedded.h, or 404 if no file has this path.
[[nodiscard]] ApiResponse embedded_file(std::string_view path);
// A digest that differs between binaries with different web UIs.
[[nodiscard]] std::string page_digest();

// Returns the origin of a URL as a browser writes it, such as "https://example.org:8443": in lower
// case, and without a default port.
[[nodiscard]] std::string origin_of(std::string_view url);

struct RequestOrigin {                     // the origin that a request claims in its headers
  std::optional<std::string_view> origin;  // nullopt without an Origin header
  std::string_view site;  // Sec-Fetch-Site; browsers do not send it over plain HTTP
  std::string_view host;
  bool tls = false;
};
// Returns an error response if a web page requests a change that it may not make. Returns nullopt
// if the request comes from a program, or from this agent's own web UI in mode full.
[[nodiscard]] std::optional<ApiResponse> refuse_foreign_page(const RequestOrigin& sender,
                                                             const PageOptions& page);

}  // namespace muster::agent
