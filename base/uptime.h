// Uptime over the last 24 hours and 30 days, for checks and for workloads.
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/time.h"

namespace muster {

struct Downtime {  // within one hour or one day
  WallTime from{};
  std::uint32_t failing_ms = 0;
  std::uint32_t unknown_ms = 0;
  bool operator==(const Downtime&) const = default;
};

struct TimeSpan {
  WallTime from{};
  WallTime until{};
  bool operator==(const TimeSpan&) const = default;
};
using TimeSpans = std::vector<TimeSpan>;  // oldest first; they do not overlap
[[nodiscard]] bool is_within(const TimeSpans& spans, WallTime at);
// Splits `span` wherever one of `cuts` starts or ends.
[[nodiscard]] TimeSpans split_at(TimeSpan span, const TimeSpans& cuts);

struct UptimeHistory {
  WallTime known_since{};  // 0 if nothing is known
  // Oldest first. Hours and days without downtime are left out.
  std::vector<Downtime> hours{};
  std::vector<Downtime> days{};

  // Adds a period to the failing or the unknown time, and drops entries that are too old at
  // `until`. Periods must be added oldest first.
  void add(WallTime from, WallTime until, std::uint32_t Downtime::*sum = &Downtime::failing_ms);
  // Like add(), but time within planned downtime counts as unknown.
  void add_outage(WallTime from, WallTime until, const TimeSpans& planned);
  void expire(WallTime now) { add(now, now); }
  bool operator==(const UptimeHistory&) const = default;
};

// The fraction of time without failure, out of the time with a known state; nullopt if the state
// was never known. Periods start at a full hour or day (UTC).
struct Uptime {
  std::optional<double> day;
  std::optional<double> month;  // 30 days
};
[[nodiscard]] Uptime uptime_of(const UptimeHistory& history, WallTime now);
// The uptime of each of the last 30 days and of today, oldest first.
[[nodiscard]] std::vector<std::pair<WallTime, std::optional<double>>> daily_uptime(
    const UptimeHistory& history, WallTime now);

}  // namespace muster
