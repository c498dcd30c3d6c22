// The keys and rules of `grpc`, which calls grpc.health.v1.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstddef>

#include "base/problem.h"
#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct GrpcSyntax : ProbeSyntax {
  static constexpr bool kHasTlsKey = true;
  static constexpr std::size_t kServiceBytesMax = 1024;

  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& options, Keys& rows) {
    address_keys(probe, rows);
    rows.text("service", probe.service);
    rows.flag("tls", options.tls);
    network_keys(options, rows);
    certificate_keys(options, rows);
  }

  template <class Rules>
  static void validate(const ProbeSpec& probe, const ProbeOptions& /*options*/, Rules& rules) {
    rules.target("host");
    if (probe.service.size() > kServiceBytesMax || !one_line_text(probe.service))
      rules.add("service", in_quotes(probe.service) + " is not the name of a service");
  }
};

}  // namespace muster::workloads
