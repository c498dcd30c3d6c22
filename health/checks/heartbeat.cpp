#include "health/checks/heartbeat.h"

#include <algorithm>

#include "base/query/crontab.h"

namespace muster::health {
namespace {

// A ping this long before a scheduled time counts for that run, because the clock of the job's
// machine may be ahead.
constexpr std::chrono::seconds kClockTolerance{5};

WallTime::duration whole_ms(Duration time) { return std::chrono::ceil<WallTime::duration>(time); }

WallTime last_due(const CheckRecord& record, const Zones& zones) {
  const ProbeSpec& probe = record.spec.probe;
  const ProbeOptions& options = options_of(probe);
  const bool pinged = record.pinged_at != WallTime{};
  WallTime at = pinged ? record.pinged_at : record.applied_at + whole_ms(probe.initial_delay);
  const auto line = parse_crontab(options.schedule);
  const Zone zone =
      zones && !options.time_zone.empty() ? zones(options.time_zone).value_or(Zone()) : Zone();
  // the schedule may be newer than the last ping
  if (line && pinged) at = std::max(at + kClockTolerance, record.applied_at);
  const auto due_after = [&](WallTime time) {
    return line ? next_time(*line, zone, time) : time + whole_ms(probe.period);
  };
  for (int missed = 0; missed < probe.failure_threshold; ++missed) {
    at = due_after(at);
    // A ping that is due in planned downtime is not missed. One may be scheduled for its very end.
    for (const TimeSpan& span : record.planned) {
      if (span.from <= at && at < span.until)
        at = due_after(span.until - WallTime::duration(line ? 1 : 0));
    }
  }
  return at;
}

}  // namespace

WallTime run_deadline(const CheckRecord& record) {
  if (record.started_at == WallTime{} || is_within(record.planned, record.started_at))
    return WallTime::max();
  return record.started_at + whole_ms(record.spec.probe.timeout);
}

WallTime ping_deadline(const CheckRecord& record, const Zones& zones) {
  return std::min(last_due(record, zones) + whole_ms(record.spec.probe.timeout),
                  run_deadline(record));
}

}  // namespace muster::health
