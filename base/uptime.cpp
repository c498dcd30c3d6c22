#include "base/uptime.h"

#include <algorithm>

namespace muster {
namespace {

using Millis = WallTime::duration;

constexpr Millis kHour = std::chrono::hours(1);
constexpr Millis kDay = std::chrono::hours(24);
constexpr Millis kMonth = 30 * kDay;

WallTime start_of(WallTime at, Millis bucket) { return at - at.time_since_epoch() % bucket; }

std::optional<double> share_up(WallTime known_since, const std::vector<Downtime>& buckets,
                               WallTime from, WallTime to) {
  if (known_since == WallTime{}) return std::nullopt;
  auto known = static_cast<double>((to - std::max(from, known_since)).count());
  double failing = 0;
  for (const Downtime& one : buckets) {
    if (one.from < from || one.from >= to) continue;
    known -= one.unknown_ms;
    failing += one.failing_ms;
  }
  if (known <= 0) return std::nullopt;
  return std::max(0.0, 1 - failing / known);
}

}  // namespace

void UptimeHistory::add(WallTime from, WallTime until, std::uint32_t Downtime::*sum) {
  const auto add_to = [&](std::vector<Downtime>& buckets, Millis bucket, Millis kept) {
    const WallTime oldest = start_of(until - kept, bucket);
    // A bucket after `until` exists only if the clock was set back.
    std::erase_if(buckets,
                  [&](const Downtime& one) { return one.from < oldest || one.from > until; });
    for (WallTime at = std::max(from, oldest); at < until;) {
      const WallTime start = start_of(at, bucket);
      const WallTime to = std::min(start + bucket, until);
      auto entry = std::ranges::lower_bound(buckets, start, {}, &Downtime::from);
      if (entry == buckets.end() || entry->from != start) entry = buckets.insert(entry, {start});
      std::uint32_t& ms = (*entry).*sum;
      ms = static_cast<std::uint32_t>(std::min(bucket, Millis(ms) + (to - at)).count());
      at = to;
    }
  };
  add_to(hours, kHour, kDay);
  add_to(days, kDay, kMonth);
}

void UptimeHistory::add_outage(WallTime from, WallTime until, const TimeSpans& planned) {
  for (const TimeSpan& span : planned) {
    if (span.until <= from || span.from >= until) continue;
    if (span.from > from) add(from, span.from);
    const WallTime end = std::min(span.until, until);
    add(std::max(from, span.from), end, &Downtime::unknown_ms);
    from = end;
  }
  add(from, until);
}

bool is_within(const TimeSpans& spans, WallTime at) {
  return std::ranges::any_of(
      spans, [&](const TimeSpan& span) { return span.from <= at && at < span.until; });
}

TimeSpans split_at(TimeSpan span, const TimeSpans& cuts) {
  TimeSpans parts;
  for (const TimeSpan& cut : cuts) {
    for (const WallTime edge : {cut.from, cut.until}) {
      if (span.from < edge && edge < span.until)
        parts.push_back({std::exchange(span.from, edge), edge});
    }
  }
  parts.push_back(span);
  return parts;
}

Uptime uptime_of(const UptimeHistory& history, WallTime now) {
  return {share_up(history.known_since, history.hours, start_of(now - kDay, kHour), now),
          share_up(history.known_since, history.days, start_of(now - kMonth, kDay), now)};
}

std::vector<std::pair<WallTime, std::optional<double>>> daily_uptime(const UptimeHistory& history,
                                                                     WallTime now) {
  std::vector<std::pair<WallTime, std::optional<double>>> days;
  for (WallTime day = start_of(now - kMonth, kDay); day <= now; day += kDay)
    days.emplace_back(day,
                      share_up(history.known_since, history.days, day, std::min(day + kDay, now)));
  return days;
}

}  // namespace muster
