// The keys and rules of `tls`, which examines a server's certificate.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstdint>

#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct TlsSyntax : ProbeSyntax {
  static std::uint16_t default_port(const ProbeSpec& probe) {
    return options_of(probe).starttls.empty() ? 443 : 0;
  }

  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& options, Keys& rows) {
    address_keys(probe, rows);
    rows.lower("starttls", options.starttls);
    network_keys(options, rows);
    certificate_keys(options, rows);
  }

  template <class Rules>
  static void validate(const ProbeSpec& /*probe*/, const ProbeOptions& /*options*/, Rules& rules) {
    rules.target("host");
  }
};

}  // namespace muster::workloads
