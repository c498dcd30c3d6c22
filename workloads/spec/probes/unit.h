// The keys and rules of `unit`, which reads the state of a systemd unit.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <string>

#include "base/problem.h"
#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct UnitSyntax : ProbeSyntax {
  template <class Probe, class Options, class Keys>
  static void keys(Probe& /*probe*/, Options& options, Keys& rows) {
    rows.unit("name", options.name);
  }

  template <class Rules>
  static void validate(const ProbeSpec& /*probe*/, const ProbeOptions& options, Rules& rules) {
    const std::string& name = options.name;
    if (name.empty() || name.size() > 255 || !is_alphanumeric_or(name, ":-_.\\@"))
      rules.add("name", in_quotes(name) + " is not a unit: write one such as nginx.service");
  }
};

}  // namespace muster::workloads
