// The keys and rules of `file`, which examines the age and size of a file.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct FileSyntax : ProbeSyntax {
  template <class Probe, class Options, class Keys>
  static void keys(Probe& /*probe*/, Options& options, Keys& rows) {
    rows.text("path", options.file);
    rows.duration("maxAge", options.max_age);
    rows.size("minSize", options.min_bytes);
    rows.size("maxSize", options.max_bytes);
  }

  template <class Rules>
  static void validate(const ProbeSpec& /*probe*/, const ProbeOptions& options, Rules& rules) {
    rules.absolute("path", options.file);
    if (options.max_bytes != 0 && options.min_bytes > options.max_bytes)
      rules.add("minSize", "is more than maxSize");
  }
};

}  // namespace muster::workloads
