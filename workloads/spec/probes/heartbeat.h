// The keys and rules of `heartbeat`, which waits for the pings of a job.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstddef>
#include <string>

#include "base/problem.h"
#include "base/query/crontab.h"
#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct HeartbeatSyntax : ProbeSyntax {
  static constexpr bool kIsOnlyForChecks = true;
  static constexpr std::size_t kZoneNameBytesMax = 64;

  template <class Probe, class Options, class Keys>
  static void keys(Probe& /*probe*/, Options& options, Keys& rows) {
    rows.text("schedule", options.schedule);
    rows.text("timeZone", options.time_zone);
  }

  template <class Rules>
  static void validate(const ProbeSpec& /*probe*/, const ProbeOptions& options, Rules& rules) {
    const std::string& zone = options.time_zone;
    if (zone.size() > kZoneNameBytesMax || !is_alphanumeric_or(zone, "/_+-"))
      rules.add("timeZone", in_quotes(zone) + " is not a time zone, such as Europe/Berlin");
    if (options.schedule.empty()) {
      if (!zone.empty()) rules.add("timeZone", "has no effect without schedule");
    } else if (const auto line = parse_crontab(options.schedule); !line) {
      rules.add("schedule", line.error().text);
    }
  }
};

}  // namespace muster::workloads
