// Generates the HAProxy backends of one service: their rules and their server options.
//
// Pure; for HAProxy 2.6 and later. User input is validated again here. Header values appear only in
// hexadecimal, so they can never be parsed as configuration.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "discovery/service_list.h"

namespace muster::discovery {

// HAProxy counts the TLS handshake as part of connecting, and a busy instance is slow to complete
// it.
inline constexpr Duration kTlsConnectTimeout = std::chrono::seconds(5);
// TLS backends get fewer retries. With kTlsConnectTimeout, HAProxy pauses for a second before it
// tries the same instance again, so each retry delays the 503 of a service whose only instance has
// a wrong certificate.
inline constexpr int kTlsRetries = 5;

// One HAProxy backend. A change to any field needs a reload.
struct Pool {
  std::string name;
  std::string port;  // the name of the instances' port; empty for the main port
  bool tcp = false;
  std::string text;            // the backend's section, without its name and its servers
  std::string server_options;  // follows the weight on each server line
  bool numbered = false;       // servers need IDs, for a consistent hash
  bool anonymous = false;      // server names appear in cookies, so they must not reveal addresses
  bool tls = false;
  bool operator==(const Pool&) const = default;

  [[nodiscard]] std::string server_name(const Backend& server) const;
};

struct ServiceLayout {
  std::vector<Pool> pools;
  std::uint16_t listen = 0;  // the TCP port of the last pool; 0 if there is none
  std::string ca;            // the contents of the file ca_file_name(); may be empty
  // The entries of kRoutesFile. Each value is the name of a pool, followed by "/ID" if the route
  // has rules.
  std::map<std::string, std::string> routes;
};
[[nodiscard]] ServiceLayout layout_of(const std::string& service, const ServiceSettings& terms);
[[nodiscard]] std::string ca_file_name(const std::string& pem);

}  // namespace muster::discovery
