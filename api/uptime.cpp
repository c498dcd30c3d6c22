#include "api/uptime.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/response.h"
#include "base/serving/serving.h"

namespace muster::agent {
namespace {

using nlohmann::json;

json number_or_null(std::optional<double> value) { return value ? json(*value) : json(); }

}  // namespace

void add_uptime(const UptimeHistory& history, WallTime now, json& out) {
  const Uptime uptime = uptime_of(history, now);
  out["uptime_24h"] = number_or_null(uptime.day);
  out["uptime_30d"] = number_or_null(uptime.month);
}

json outage_json(const Outage& outage, WallTime now) {
  const WallTime until = outage.is_open() ? std::max(now, outage.from) : outage.until;
  return {{"start", rfc3339(outage.from)},
          {"start_ms", outage.from.time_since_epoch().count()},
          {"end", time_json(outage.until)},
          {"seconds", seconds(until - outage.from)},
          {"cause", outage.cause}};
}

json days_json(const UptimeHistory& history, WallTime now) {
  json days = json::array();
  for (const auto& [day, uptime] : daily_uptime(history, now))
    days.push_back({{"day", rfc3339(day).substr(0, 10)}, {"uptime", number_or_null(uptime)}});
  return days;
}

void add_availability(const ClusterState& state, const std::string& workload, WallTime now,
                      json& out) {
  const auto record = state.workloads.find(workload);
  const UptimeHistory history =
      record == state.workloads.end() ? UptimeHistory{} : history_of(state, record->second, now);
  add_uptime(history, now, out);
  out["days"] = days_json(history, now);
  json& outages = out["outages"] = json::array();
  const auto log = state.outages.find(workload);
  if (log == state.outages.end()) return;
  for (const Outage& one : log->second.outages) outages.push_back(outage_json(one, now));
}

}  // namespace muster::agent
