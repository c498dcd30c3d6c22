#include "agent/api/alerts.h"

#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "agent/api/json.h"
#include "alerting/rules.h"
#include "alerting/silences.h"

namespace muster::agent {

using nlohmann::json;

ApiResponse alert_list(const ViewRead& read) {
  const View& view = read.view;
  const ClusterState& state = read.state();
  alerting::RuleOptions options;
  options.cluster = view.cluster;
  options.brakes = view.master->brakes;
  std::vector<alerting::Alert> firing = alerting::evaluate(state, view.now, options);
  if (view.master->quorum_lost && view.master->leaderless_since) {
    firing.push_back(
        alerting::quorum_lost(view.cluster, view.self.name, *view.master->leaderless_since));
  }
  json list = json::array();
  for (const alerting::Alert& alert : firing) {
    std::string silence =
        alerting::silenced_by(state.silences, alert.labels, view.now, view.master->whole_match);
    if (silence.empty()) silence = alerting::muted_by(state, alert.labels);
    list.push_back({{"labels", alert.labels},
                    {"annotations", alert.annotations},
                    {"fingerprint", alerting::fingerprint(alert.labels)},
                    {"starts", rfc3339(alert.starts_at)},
                    {"starts_ms", alert.starts_at.time_since_epoch().count()},
                    {"silenced_by", silence.empty() ? json() : json(silence)}});
  }
  // Time alone begins and ends some of them: there is no index to wait for.
  return ok_json({{"alerts", std::move(list)}, {"stale", !view.master->has_leader}});
}

}  // namespace muster::agent
