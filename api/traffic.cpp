#include "api/traffic.h"

#include <cmath>

#include <nlohmann/json.hpp>

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr double kRequestsPerSecondMin = 0.005;  // a lower rate is a residue of old requests

double rounded(double value) { return std::round(value * 10'000) / 10'000; }

json rates_json(const RequestTally& tally) {
  const bool is_used = tally.requests() >= kRequestsPerSecondMin;
  const auto if_used = [&](double value) { return is_used ? json(rounded(value)) : json(); };
  return {{"requests_per_second", is_used ? rounded(tally.received()) : 0},
          {"failed_ratio", if_used(tally.failure_share())},
          {"error_ratio", if_used(tally.errors / tally.requests())},
          {"failed_connection_ratio", if_used(tally.failed_connections / tally.requests())},
          {"response_seconds", tally.seconds > 0 ? if_used(tally.mean_seconds()) : json()}};
}

json history_json(const failover::TrafficHistory& history, const WallAnchor& clock) {
  json requests = json::array();
  json failed = json::array();
  json times = json::array();
  for (const failover::TrafficStep& step : history.steps) {
    requests.push_back(rounded(step.requests));
    failed.push_back(step.requests > 0 || step.failure_share > 0 ? json(rounded(step.failure_share))
                                                                 : json());
    times.push_back(step.requests > 0 ? json(rounded(step.mean_seconds)) : json());
  }
  const Instant from = history.until - (std::ssize(history.steps) - 1) * failover::kTrafficStep;
  return {{"from_ms", clock.wall_at(from).time_since_epoch().count()},
          {"step_ms", failover::kTrafficStep / std::chrono::milliseconds(1)},
          {"requests_per_second", std::move(requests)},
          {"failed_ratio", std::move(failed)},
          {"response_seconds", std::move(times)}};
}

}  // namespace

void add_traffic(const View& view, const std::string& workload, json& out) {
  json& traffic = out["traffic"];
  const auto found = view.master->traffic.find(workload);
  if (found == view.master->traffic.end()) return;
  const failover::TrafficSummary& summary = found->second;
  traffic = rates_json(summary.total);
  json& instances = traffic["instances"] = json::array();
  for (const auto& [id, tally] : summary.endpoints) {
    if (!view.master->state->placements.contains(id)) continue;
    instances.push_back(rates_json(tally));
    instances.back()["instance"] = id;
  }
  json& outliers = traffic["taken_out"] = json::array();
  for (const auto& [balancer, one] : summary.outliers) {
    outliers.push_back({{"endpoint", one.which},
                        {"load_balancer", balancer},
                        {"why", one.why},
                        {"on_trial", one.is_on_probation}});
  }
  json& slow = traffic["slow"] = json::array();
  for (const auto& [balancer, one] : summary.slow)
    slow.push_back({{"endpoint", one.which}, {"load_balancer", balancer}, {"why", one.why}});
  traffic["history"] = history_json(*summary.history, view.clock);
}

}  // namespace muster::agent
