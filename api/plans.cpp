#include "api/plans.h"

#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/manifests.h"
#include "api/node_admin.h"
#include "api/writes.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// The most steps, and separately the most reasons, in a response, which must fit into one RPC
// frame.
constexpr std::size_t kForecastLinesMax = 20'000;

json seconds_json(Duration time) {
  return static_cast<double>(std::chrono::ceil<std::chrono::milliseconds>(time).count()) / 1000;
}

json forecast_step_json(const failover::ForecastStep& step) {
  const bool places = step.action == failover::ForecastAction::Place;
  return {{"action", to_text(step.action)},
          {"workload", step.workload},
          {"instance", step.instance},
          {"node", step.node},
          {"reason", step.reason},
          {"at_seconds", seconds_json(step.at)},
          {"ready_seconds", step.ready ? seconds_json(*step.ready) : json()},
          {"timed_by", places ? json(step.measured ? "copies" : "probes") : json()}};
}

json forecast_json(const failover::Forecast& forecast, const ClusterState& before) {
  json steps = json::array();
  Duration last{0};
  for (const failover::ForecastStep& step : forecast.steps) {
    last = std::max(last, step.ready.value_or(step.at));
    if (steps.size() < kForecastLinesMax) steps.push_back(forecast_step_json(step));
  }
  json unplaceable = json::array();
  std::size_t room = kForecastLinesMax;
  for (const auto& [workload, all] : forecast.unplaceable) {
    std::vector<std::string> reasons = all;
    reasons.resize(std::min(reasons.size(), std::max<std::size_t>(room, 1)));
    room -= std::min(room, reasons.size());
    unplaceable.push_back({{"workload", workload},
                           {"reasons", reasons},
                           {"already", before.unplaceable.contains(workload)}});
  }
  json waiting = json::array();
  for (const auto& [workload, why] : forecast.waits) {
    if (forecast.unplaceable.contains(workload)) continue;
    waiting.push_back({{"workload", workload}, {"why", why}});
  }
  return {{"failed", forecast.failed},
          {"steps", std::move(steps)},
          {"unplaceable", std::move(unplaceable)},
          {"waiting", std::move(waiting)},
          {"brake", forecast.brake},
          {"quorum_lost", forecast.quorum_lost},
          {"new_coordinator", forecast.new_coordinator},
          {"seconds", seconds_json(last)},
          {"complete", forecast.complete && forecast.steps.size() <= kForecastLinesMax},
          {"index", before.index}};
}

// Removes the steps that would happen anyway, such as job retries and rollouts.
void subtract(const failover::Forecast& baseline, failover::Forecast& from) {
  std::multiset<std::pair<failover::ForecastAction, std::string>> known;
  for (const failover::ForecastStep& step : baseline.steps)
    known.emplace(step.action, step.workload);
  std::erase_if(from.steps, [&](const failover::ForecastStep& step) {
    return !known.extract({step.action, step.workload}).empty();
  });
  std::erase_if(from.waits, [&](const auto& one) { return baseline.waits.contains(one.first); });
}

}  // namespace

Result<failover::WhatIfScenario> parse_plan_query(const Query& query) {
  std::size_t events = 0;
  for (const char* name : {"node_fails", "zone_fails", "drain", "node"}) {
    if (!query.has(name)) continue;
    if (query.text(name).empty()) {
      return fail(Code::InvalidArgument, std::string(name) + ": expected a name");
    }
    ++events;
  }
  if (events + query.has("rebalance") != 1) {
    return fail(Code::InvalidArgument,
                "expected one of node_fails, zone_fails, drain, node and rebalance");
  }
  failover::WhatIfScenario supposed;
  if (query.has("rebalance")) supposed.order = Rebalance{};
  if (query.has("node") || query.has("label[]") || query.has("taint[]")) {
    auto marks = parse_node_marks(query.text("node"), query.all("label[]"), query.all("taint[]"));
    if (!marks) return tl::unexpected(marks.error());
    supposed.order = std::move(*marks);
  }
  supposed.zone = query.text("zone_fails");
  supposed.drain = query.text("drain");
  const std::string names = query.text("node_fails");
  for (std::size_t at = 0; !names.empty() && at <= names.size();) {
    const std::size_t end = std::min(names.find(',', at), names.size());
    supposed.fail.insert(names.substr(at, end - at));
    at = end + 1;
  }
  if (query.has("deadline") && supposed.drain.empty()) {
    return fail(Code::InvalidArgument, "deadline: only a drain has one");
  }
  const auto deadline = query.duration("deadline", kDrainUsual, Duration::max());
  if (!deadline) return tl::unexpected<Error>(deadline.error());
  supposed.deadline = *deadline;
  return supposed;
}

ApiResponse plan_event(Request& request) {
  if (const auto supposed = parse_plan_query(request.query); !supposed) {
    return problem(supposed.error());
  }
  return request.read({std::string(kPlanPath), std::string(request.raw_query()), request.caller});
}

ApiResponse plan_workloads(Request& request) {
  if (const auto writes = request.workloads(); !writes) return problem(writes.error());
  const auto prune = prune_label_in(request.query);
  if (!prune) return problem(prune.error());
  std::string query =
      *prune ? std::string(kPlanOfPrune) + percent_encoded(request.query.text("prune")) + "&" : "";
  query.append(kPlanOfFile).append(request.body);
  return request.read({std::string(kPlanPath), std::move(query), request.caller});
}

ApiResponse forecast_response(const View& view, const failover::WhatIfScenario& supposed,
                              failover::ForecastOptions premises) {
  const ClusterState& state = *view.master->state;
  premises.context.brakes = view.master->brakes;
  for (const ServerView& server : view.master->servers) {
    if (server.voter) premises.voters.insert(server.name);
    const auto node = state.nodes.find(server.name);
    if (node == state.nodes.end()) continue;
    premises.context.version =
        std::clamp(node->second.info.state_version, kOldestPeer, premises.context.version);
  }
  auto forecast = failover::what_if(state, view.now, supposed, premises);
  if (forecast && supposed.order) {
    if (const auto baseline = failover::what_if(state, view.now, {}, premises))
      subtract(*baseline, *forecast);
  }
  return forecast ? ok_json(forecast_json(*forecast, state)) : problem(forecast.error());
}

}  // namespace muster::agent
