// The static files that are embedded in the binary and served unchanged.
//
// Pure. cmake/embed.py generates the table at build time.
#pragma once

#include <span>
#include <string_view>

namespace muster::agent {

struct Embedded {
  std::string_view path;  // the URL path
  std::string_view type;
  std::string_view gzip;  // the compressed content (RFC 1952)
};
// docs/openapi.yaml, and dashboards/page unless MUSTER_PAGE is off.
[[nodiscard]] std::span<const Embedded> embedded_files();

}  // namespace muster::agent
