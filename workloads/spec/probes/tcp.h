// The keys and rules of `tcpSocket`, which connects to a port or a Unix socket.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstddef>

#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct TcpSyntax : ProbeSyntax {
  static constexpr bool kHasTlsKey = true;
  static constexpr std::size_t kSocketPathBytesMax = 107;  // sockaddr_un

  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& options, Keys& rows) {
    address_keys(probe, rows);
    rows.text("socket", options.file);
    rows.flag("tls", options.tls);
    rows.lower("starttls", options.starttls);
    rows.text_or_secret("send", options.payload, options.payload_secret);
    rows.text("expect", options.pattern);
    network_keys(options, rows);
    certificate_keys(options, rows);
  }

  template <class Rules>
  static void validate(const ProbeSpec& probe, const ProbeOptions& options, Rules& rules) {
    if (options.file.empty()) rules.target("host");
    if (options.tls && !options.starttls.empty())
      rules.add("starttls", "contradicts tls: remove one of the two");
    if (options.file.empty()) return;
    rules.absolute("socket", options.file, kSocketPathBytesMax);
    if (!probe.host.empty() || probe.port != 0)
      rules.add("socket", "contradicts host and port: remove one of the two");
    if ((options.tls || !options.starttls.empty()) && options.server_name.empty())
      rules.add("serverName", "is missing: TLS on a Unix socket needs it");
  }
};

}  // namespace muster::workloads
