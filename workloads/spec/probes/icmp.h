// The keys and rules of `icmp`, which sends echo requests.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstdint>
#include <string>

#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct IcmpSyntax : ProbeSyntax {
  static constexpr std::uint32_t kPacketsMax = 20;

  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& options, Keys& rows) {
    rows.text("host", probe.host);
    rows.number("count", options.packets);
    rows.loss("maxLoss", options.min_replies_percent);
    network_keys(options, rows);
  }

  template <class Rules>
  static void validate(const ProbeSpec& /*probe*/, const ProbeOptions& options, Rules& rules) {
    rules.target("host");
    if (options.packets > kPacketsMax)
      rules.add("count", "is more than " + std::to_string(kPacketsMax));
  }
};

}  // namespace muster::workloads
