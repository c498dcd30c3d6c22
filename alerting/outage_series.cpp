#include "alerting/outage_series.h"

#include <algorithm>
#include <utility>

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

}  // namespace

OutageSeries series_of(const ClusterState& state, std::string_view workload, WallTime now,
                       WallTime watched_since) {
  const auto found = state.outages.find(workload);
  if (found == state.outages.end()) return {};
  const OutageLog& log = found->second;
  if (log.outages.empty()) return {.recovered_at = log.older.known_since + kServedFor};
  const auto extend = [&](OutageSeries& series, const Outage& one, WallTime from, Millis pause) {
    const WallTime until = one.is_open() ? now : one.until;
    ++series.outages;
    series.down_for += unplanned_time(from, until, log.planned);
    series.recovered_at = one.is_open()
                              ? WallTime::max()
                              : until + std::clamp<Millis>(2 * pause, kServedFor, kRecursWithin);
  };
  if (const Outage& last = log.outages.back(); last.reason == OutageReason::PlannedStop) {
    OutageSeries series{last.from};
    extend(series, last, std::max(last.from, watched_since), {});
    return series;
  }
  OutageSeries series;
  WallTime served_since{};
  for (const Outage& one : log.outages) {
    if (one.reason == OutageReason::PlannedStop) continue;
    const Millis pause = one.from - std::exchange(served_since, one.until);
    const bool is_first = series.outages == 0 || pause > kRecursWithin;
    if (is_first) series = {one.from};
    if (series.down_for >= kDownFor && one.from >= series.recovered_at) series.down_for = {};
    extend(series, one, one.from, is_first ? Millis{0} : pause);
  }
  return series;
}

bool has_recovered(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  if (record.unmanaged && !record.spec.job) return has_serving_instance(state, record.spec);
  if (!is_wanted(state, record)) return true;
  if (is_down(state, record)) return false;
  const WallTime recovered_at = series_of(state, record.spec.name, now).recovered_at;
  return now >= recovered_at || recovered_at > now + kRecursWithin;  // the clock was set back
}

}  // namespace muster::alerting
