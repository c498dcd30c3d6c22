#include "agent/core/node/own_health.h"

#include <optional>
#include <utility>

#include "alerting/problems/components.h"
#include "base/model/fitness.h"

namespace muster::agent {

void OwnHealth::on(const ComponentChanged& event, Instant now) {
  const bool is_first = !components_.all().contains(event.component);
  if (!components_.on(event, wall_.wall_at(now))) return;
  if (!event.trouble.empty())
    return effects_.push(Notice{Level::Warning, event.component + ": " + event.trouble});
  if (!is_first || alerting::component_named(event.component).is_for_services)
    effects_.push(Notice{Level::Info, event.component + " works"});
}

void OwnHealth::on_registered(Instant now) {
  conditions_.on_registered(now);
  preflights_.on_asked({}, now);
}

void OwnHealth::report(const configuration::ConfigCache& cache, const NodeInfo& self, Instant now) {
  conditions_.tick(now);
  if (std::optional<WatchLinks> watch = conditions_.take_watch()) effects_.push(std::move(*watch));
  for (RunPreflight& preflight : preflights_.take_due(cache, self, now))
    effects_.push(std::move(preflight));
  if (blocked_.update(session_, swim_, now)) {
    effects_.push(blocked_.text().empty()
                      ? Notice{Level::Info, "this agent reaches the others again"}
                      : Notice{Level::Warning, blocked_.text() + "; check the firewall"});
  }
  rpc::NodeHealth health{conditions_.current(), preflights_.results(), blocked_.text(),
                         conditions_.downloads()};
  components_.report(health, now);
  if (health.conditions != session_.health().conditions) {
    effects_.push(health.conditions.empty()
                      ? Notice{Level::Info, "this node is healthy again"}
                      : Notice{Level::Warning,
                               "this node is unhealthy: " + conditions_text(health.conditions)});
  }
  session_.set_health(std::move(health), now);
}

void OwnHealth::describe(View& view) const {
  view.conditions = session_.health().conditions;
  view.blocked = blocked_.text();
  view.components = components_.all();
}

}  // namespace muster::agent
