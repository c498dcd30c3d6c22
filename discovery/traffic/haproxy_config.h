// Generates the parts of the HAProxy configuration that do not depend on the services.
//
// Pure; for HAProxy 2.6 and later. File names are relative to the load balancer's directory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "discovery/options.h"

namespace muster::discovery {

// Its values have the form [SPARE:]POOL[/ID]. A request goes to the spare backend, if there is one,
// and is logged with the name of the pool.
inline constexpr const char* kRoutesFile = "routes.map";
inline constexpr const char* kCertificateList = "certificates.list";
// Retries of a connection to an instance. Each retry avoids only the previous server, and all
// instances of a dead node stay in rotation until its failure is detected.
inline constexpr int kRouterRetries = 16;

struct RouterHost {
  std::string id;           // the agent's ID, which is unique on a machine
  std::string user;         // the workers' user; empty to keep the user of the master process
  std::uint32_t group = 0;  // that user's group
};
[[nodiscard]] std::string frontends_text(const RouterOptions& options, const RouterHost& host);
// The address for a service's TCP port. It has the host of the HTTP listener, or else of HTTPS.
[[nodiscard]] Address listener_address(const RouterOptions& options, std::uint16_t port);
[[nodiscard]] std::string listener_text(const RouterOptions& options, const Address& at,
                                        const std::string& backend);
// Commands for every worker of an HAProxy that is about to stop listening permanently. The worker
// then serves the last request of each keep-alive connection itself.
[[nodiscard]] std::vector<std::string> commands_before_stop();
// Pre: `configuration` begins with frontends_text().
[[nodiscard]] bool binds_port(std::string_view configuration, std::uint16_t port);

}  // namespace muster::discovery
