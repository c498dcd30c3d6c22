// The keys and rules of `process`, which looks for a running process.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <string_view>

#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct ProcessSyntax : ProbeSyntax {
  static constexpr std::string_view kPatternKey = "pattern";

  template <class Probe, class Options, class Keys>
  static void keys(Probe& /*probe*/, Options& options, Keys& rows) {
    rows.text("pidfile", options.file);
    rows.text("pattern", options.pattern);
    rows.percent("maxCpu", options.max_cpu_percent);
    rows.size("maxMemory", options.max_bytes);
  }

  template <class Rules>
  static void validate(const ProbeSpec& /*probe*/, const ProbeOptions& options, Rules& rules) {
    if (options.file.empty() == options.pattern.empty())
      rules.add("", "needs either pidfile or pattern");
    if (!options.file.empty()) rules.absolute("pidfile", options.file);
  }
};

}  // namespace muster::workloads
