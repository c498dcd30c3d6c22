// The keys and rules of `exec`, which runs a program.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct ExecSyntax : ProbeSyntax {
  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& /*options*/, Keys& rows) {
    rows.command("command", probe.command);
  }

  template <class Rules>
  static void validate(const ProbeSpec& probe, const ProbeOptions& /*options*/, Rules& rules) {
    rules.command("command", probe.command);
  }
};

}  // namespace muster::workloads
