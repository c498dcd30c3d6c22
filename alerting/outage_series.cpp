#include "alerting/outage_series.h"

#include <algorithm>
#include <utility>

#include "alerting/builtin_alerts.h"
#include "base/serving/serving.h"

namespace muster::alerting {
namespace {

using Millis = WallTime::duration;

constexpr Millis kServedFor = std::chrono::seconds(5);

Millis unplanned_time(WallTime from, WallTime until, const TimeSpans& planned) {
  Millis time = until - from;
  for (const TimeSpan& span : planned)
    time -= std::max(std::min(until, span.until) - std::max(from, span.from), Millis{0});
  return std::max(time, Millis{0});
}

// An open outage ends at WallTime::max().
void extend(OutageSeries& series, TimeSpan outage, Millis pause, const TimeSpans& planned,
            WallTime now) {
  const bool is_open = outage.until == WallTime::max();
  ++series.outages;
  series.down_for += unplanned_time(outage.from, is_open ? now : outage.until, planned);
  series.recovered_at =
      is_open ? WallTime::max()
              : outage.until + std::clamp<Millis>(2 * pause, kServedFor, kRecursWithin);
}

OutageSeries last_series(const TimeSpans& outages, const TimeSpans& planned, Millis pages_after,
                         WallTime now) {
  OutageSeries series;
  WallTime served_since{};
  for (const TimeSpan& one : outages) {
    const Millis pause = one.from - std::exchange(served_since, one.until);
    const bool is_first = series.outages == 0 || pause > kRecursWithin;
    if (is_first) series = {one.from};
    if (series.down_for >= pages_after && one.from >= series.recovered_at) series.down_for = {};
    extend(series, one, is_first ? Millis{0} : pause, planned, now);
  }
  return series;
}

WallTime end_of(const Outage& outage) { return outage.is_open() ? WallTime::max() : outage.until; }

bool is_over(const OutageSeries& series, WallTime now) {
  return now >= series.recovered_at ||
         series.recovered_at > now + kRecursWithin;  // the clock was set back
}

}  // namespace

OutageSeries series_of(const ClusterState& state, std::string_view workload, WallTime now,
                       WallTime watched_since) {
  const auto found = state.outages.find(workload);
  if (found == state.outages.end()) return {};
  const OutageLog& log = found->second;
  if (log.outages.empty()) return {.recovered_at = log.older.known_since + kServedFor};
  if (const Outage& last = log.outages.back(); last.reason == OutageReason::PlannedStop) {
    OutageSeries series{last.from};
    extend(series, {std::max(last.from, watched_since), end_of(last)}, {}, log.planned, now);
    return series;
  }
  TimeSpans failures;
  for (const Outage& one : log.outages)
    if (one.reason != OutageReason::PlannedStop) failures.push_back({one.from, end_of(one)});
  return last_series(failures, log.planned, kDownFor, now);
}

OutageSeries series_of(const CheckRecord& record, WallTime now) {
  TimeSpans outages = record.outages;
  if (const CheckCondition condition = condition_of(record, now); condition.is_down)
    outages.push_back({condition.since, WallTime::max()});
  return last_series(outages, record.planned, kPersonWaits, now);
}

bool has_recovered(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  if (record.unmanaged && !record.spec.job) return has_serving_instance(state, record.spec);
  if (!is_wanted(state, record)) return true;
  if (is_down(state, record)) return false;
  return is_over(series_of(state, record.spec.name, now), now);
}

bool may_fail_again(const CheckRecord& record, WallTime now) {
  const OutageSeries series = series_of(record, now);
  return series.outages > 1 && series.down_for >= kPersonWaits && !is_over(series, now);
}

}  // namespace muster::alerting
