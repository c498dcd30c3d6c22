#include "agent/runtime/asio_plans.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/config/yaml_api.h"
#include "api/api.h"
#include "api/manifests.h"
#include "api/plans.h"

namespace muster::agent {
namespace {

constexpr auto kPlanTimeout = std::chrono::seconds(3);  // an agent waits 5 s for the coordinator

Result<failover::WhatIfScenario> supposition_in(std::string_view query) {
  failover::WhatIfScenario supposed;
  if (query.starts_with(kPlanOfPrune)) {
    const std::string_view parameter = query.substr(0, query.find('&'));
    auto prune = Query::parse(parameter).and_then(prune_label_in);
    if (!prune) return tl::unexpected(prune.error());
    supposed.prune = std::move(*prune);
    query.remove_prefix(std::min(query.size(), parameter.size() + 1));
  }
  if (!query.starts_with(kPlanOfFile)) return Query::parse(query).and_then(parse_plan_query);
  auto manifest = parse_writes(query.substr(kPlanOfFile.size()));
  if (!manifest) return tl::unexpected<Error>(manifest.error());
  for (PutWorkload& put : manifest->workloads) supposed.apply.push_back(std::move(put.spec));
  return supposed;
}

ApiResponse busy_with_plans() {
  return problem(503, "busy", "the coordinator is busy with other plans", "try again in a second")
      .with("Retry-After", "1");
}

ApiResponse compute_plan(std::string_view query, const View& view,
                         const failover::ForecastOptions& premises) {
  if (premises.should_abort()) return busy_with_plans();  // the request timed out in the queue
  const auto supposed = supposition_in(query);
  return supposed ? forecast_response(view, *supposed, premises) : problem(supposed.error());
}

}  // namespace

void AsioPlans::answer(std::string query, std::shared_ptr<const View> view,
                       std::function<void(ApiResponse)> done) {
  if (!view->master) return done(no_coordinator(*view));
  // A forecast runs the planner, which is suspended because it has crashed this master.
  if (const std::string& why = view->master->planner_suspended; !why.empty())
    return done(problem(Error{Code::Conflict, why}));
  if (worker_.full()) return done(busy_with_plans());
  const health::SwimOptions& swim = config_.membership.swim;
  failover::ForecastOptions premises;
  // The time that gossip needs to detect a failure in a small cluster. In a larger one, the
  // coordinator asks other agents directly (agent/core/coordinator/witnesses.h).
  premises.detection = swim.probe_interval * (1 + swim.suspicion_mult);
  premises.election = config_.consensus.election_timeout;
  premises.should_abort = [this, until = std::chrono::steady_clock::now() + kPlanTimeout] {
    return stopping_ || std::chrono::steady_clock::now() >= until;
  };
  worker_.run([query = std::move(query), view = std::move(view),
               premises = std::move(premises)] { return compute_plan(query, *view, premises); },
              std::move(done));
}

}  // namespace muster::agent
