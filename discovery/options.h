// What can an operator set of how services reach clients on one node?
//
// Plain values; the keys of muster.yaml have these names. What is not written is off.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/ip_address.h"
#include "base/time.h"

namespace muster::discovery {

struct DnsOptions {
  Address listen;  // numeric; empty: off
  std::string domain = "muster";
  Duration ttl = std::chrono::seconds(1);  // of services and masters; whole seconds
  bool resolved = false;                   // systemd-resolved is told to ask here
  std::vector<IpPrefix> allow{};           // who may ask, besides the members
};

struct RouterOptions {
  Address http;                   // numeric; empty: not served
  Address https;                  // likewise
  Address metrics;                // likewise: HAProxy's own exporter
  std::string certificates;       // an absolute directory, with `https`; empty: none
  std::vector<IpPrefix> trusted;  // whose X-Forwarded-For and PROXY headers count
  Duration connect_timeout = std::chrono::milliseconds(250);
  Duration linger = std::chrono::hours(1);   // for old connections after a reload
  std::string default_certificate{};         // a file in `certificates`; empty: none
  std::uint64_t max_header_size = 32 << 10;  // of a request, and of a response
  bool access_log = true;
  bool resend = true;  // a GET or HEAD whose instance has closed the connection
  [[nodiscard]] bool on() const { return http.port != 0 || https.port != 0; }
};

}  // namespace muster::discovery
