#include "api/failovers.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/why.h"
#include "failover/state/decisions.h"
#include "failover/state/failovers.h"

namespace muster::agent {
namespace {

using failover::Failover;
using failover::Takeover;
using nlohmann::json;

constexpr std::size_t kFailoversDefault = 50;
constexpr std::size_t kFailoversMax = 1000;
constexpr std::size_t kTakeoversShown = 20;
// The longest time between a master seeing a failure and the coordinator recording it.
constexpr std::chrono::minutes kSeenWithin{2};

json step_json(WallTime at, json evidence) {
  return {{"at", rfc3339(at)},
          {"at_ms", at.time_since_epoch().count()},
          {"evidence", std::move(evidence)}};
}

json step_json(const Decision* decision) {
  if (decision == nullptr) return nullptr;
  json evidence = json::array({decision->event.text()});
  for (const std::string& ground : decision->grounds) evidence.push_back(ground);
  return step_json(decision->event.at, std::move(evidence));
}

const health::MemberEvent* seen_here(const View& view, const Failover& one) {
  const auto history = view.history->find(one.node);
  if (history == view.history->end()) return nullptr;
  const health::MemberEvent* nearest = nullptr;
  WallTime::duration least = kSeenWithin;
  for (const auto& event : *history->second) {
    const auto apart = std::chrono::abs(view.clock.wall_at(event->at) - one.failed->event.at);
    if (event->kind != health::MemberEventKind::Failed || apart > least) continue;
    nearest = event.get();
    least = apart;
  }
  return nearest;
}

// Returns the decision of the last instance to reach `step`, or null while some instance has not
// reached it.
const Decision* last_of(const Failover& one, const Decision* Takeover::*step) {
  const Decision* last = nullptr;
  for (const Takeover& takeover : one.takeovers) {
    const Decision* its = takeover.*step;
    if (its == nullptr && step == &Takeover::started && takeover.ready != nullptr) continue;
    if (its == nullptr) return nullptr;
    if (last == nullptr || its->event.at > last->event.at) last = its;
  }
  return last;
}

json takeover_json(const Takeover& one) {
  const auto ms = [](const Decision* step) {
    return step == nullptr ? json() : json(step->event.at.time_since_epoch().count());
  };
  const EventRecord& event = one.placed->event;
  return {{"workload", one.placed->workload},
          {"instance", event.instance()},
          {"node", event.node()},
          {"placed_ms", ms(one.placed)},
          {"started_ms", ms(one.started)},
          {"ready_ms", ms(one.ready)}};
}

json failover_json(const View& view, const Failover& one) {
  json out{{"node", one.node},
           {"sequence", one.failed->event.sequence},
           {"last_heard", nullptr},
           {"suspected", step_json(one.suspected)},
           {"failed", step_json(one.failed)},
           {"elected", step_json(one.elected)},
           {"placed", step_json(last_of(one, &Takeover::placed))},
           {"started", step_json(last_of(one, &Takeover::started))},
           {"ready", step_json(last_of(one, &Takeover::ready))},
           {"moved", one.takeovers.size()},
           {"waiting", one.waiting},
           {"copies", json::array()}};
  if (const health::MemberEvent* seen = seen_here(view, one)) {
    const health::Evidence& evidence = seen->evidence;
    out["last_heard"] = step_json(view.clock.wall_at(evidence.last_heard),
                                  json::array({"by " + view.self.name + ", over gossip"}));
    if (one.suspected == nullptr && evidence.suspected_at < seen->at) {
      out["suspected"] =
          step_json(view.clock.wall_at(evidence.suspected_at), explain(*seen, view.clock));
    }
  }
  for (std::size_t i = 0; i < std::min(one.takeovers.size(), kTakeoversShown); ++i)
    out["copies"].push_back(takeover_json(one.takeovers[i]));
  return out;
}

}  // namespace

ApiResponse failover_list(const ViewRead& read) {
  const auto limit = read.query.number("limit", kFailoversDefault, kFailoversMax);
  if (!limit) return problem(limit.error());
  json list = json::array();
  for (const Failover& one : failover::failovers(read.state(), read.query.text("node"), *limit))
    list.push_back(failover_json(read.view, one));
  return listing("failovers", std::move(list), read.master());
}

}  // namespace muster::agent
