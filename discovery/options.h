// The settings of one node for DNS and the HTTP load balancer.
//
// Plain values, named like the keys of muster.yaml. A feature that is not configured is off.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/ip_address.h"
#include "base/time.h"

namespace muster::discovery {

struct DnsOptions {
  Address listen;  // a numeric address; empty if DNS is off
  std::string domain = "muster";
  Duration ttl = std::chrono::seconds(1);  // for services and masters; whole seconds
  bool resolved = false;                   // make systemd-resolved forward the domain to this agent
  std::vector<IpPrefix> allow{};  // the clients that may query, besides the cluster's members
};

struct RouterOptions {
  Address http;                   // a numeric address; empty if not served
  Address https;                  // like `http`
  Address metrics;                // like `http`, for HAProxy's own exporter
  std::string certificates;       // absolute path of a directory, used with `https`; may be empty
  std::vector<IpPrefix> trusted;  // peers whose X-Forwarded-For and PROXY headers are accepted
  Duration connect_timeout = std::chrono::milliseconds(250);
  Duration linger = std::chrono::hours(1);   // how long old connections may last after a reload
  std::string default_certificate{};         // a file in `certificates`; may be empty
  std::uint64_t max_header_size = 32 << 10;  // for requests and for responses
  bool access_log = true;
  bool resend = true;  // retry a GET or HEAD if the instance closes the connection
  [[nodiscard]] bool on() const { return http.port != 0 || https.port != 0; }
};

}  // namespace muster::discovery
