// What does the configuration of a router say, but for its services?
//
// Pure; for HAProxy 2.6 and later. Files are named as seen from the router's directory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "discovery/options.h"

namespace muster::discovery {

inline constexpr const char* kRoutesFile = "routes.map";
inline constexpr const char* kCertificateList = "certificates.list";
// Of a connection to an instance. Each avoids only the server before it, and until a node is found
// dead all of its copies are in turn.
inline constexpr int kRouterRetries = 16;

struct RouterHost {
  std::string id;           // of its agent: no two on one machine have the same
  std::string user;         // that workers become; empty: they stay who the master is
  std::uint32_t group = 0;  // of that user
};
[[nodiscard]] std::string fronts_text(const RouterOptions& options, const RouterHost& host);
// Where the TCP port of a service is opened: at the address of HTTP, or else of HTTPS.
[[nodiscard]] Address listener_address(const RouterOptions& options, std::uint16_t port);
[[nodiscard]] std::string listener_text(const RouterOptions& options, const Address& at,
                                        const std::string& backend);
// For every worker of an HAProxy that is about to stop listening for good. It then serves the last
// request of each kept connection itself.
[[nodiscard]] std::vector<std::string> commands_before_stop();
// Of one that begins with fronts_text().
[[nodiscard]] bool binds_port(std::string_view configuration, std::uint16_t port);

}  // namespace muster::discovery
