// The part of Node that reports this node's health to the coordinator.
#include <utility>

#include "agent/core/node/node.h"
#include "alerting/problems/components.h"
#include "base/model/fitness.h"

namespace muster::agent {

void Node::on(const ProcessStarted& event, Instant now) {
  conditions_.on_started();
  supervisor_.on(event, now);
}

void Node::on(const ProcessNotStarted& event, Instant now) {
  const auto found = supervisor_.instances().find(event.instance);
  if (found != supervisor_.instances().end())
    conditions_.on_not_started(found->second.spec().name, event.error, now);
  supervisor_.on(event, now);
}

void Node::on(const ComponentChanged& event, Instant now) {
  const bool is_first = !components_.all().contains(event.component);
  if (!components_.on(event, wall_.wall_at(now))) return;
  if (!event.trouble.empty())
    return emit(Notice{Level::Warning, event.component + ": " + event.trouble});
  if (!is_first || alerting::component_named(event.component).is_for_services)
    emit(Notice{Level::Info, event.component + " works"});
}

void Node::on(const OutputRead& event, Instant now) {
  reports_.release(event.instance);
  supervisor_.on(event, now);
}

// An older coordinator would close the stream.
void Node::on(const RequestsCounted& event, Instant /*now*/) {
  if (session_.registered() && session_.peer_reads() >= kRelease0_11) session_.send(event.report);
}

void Node::report_health(Instant now) {
  conditions_.tick(now);
  if (std::optional<WatchLinks> watch = conditions_.take_watch()) emit(std::move(*watch));
  for (RunPreflight& preflight : preflights_.take_due(supervisor_.cache(), options_.info, now))
    emit(std::move(preflight));
  if (blocked_.update(session_, swim_, now)) {
    emit(blocked_.text().empty()
             ? Notice{Level::Info, "this agent reaches the others again"}
             : Notice{Level::Warning, blocked_.text() + "; check the firewall"});
  }
  rpc::NodeHealth health{conditions_.current(), preflights_.results(), blocked_.text(),
                         conditions_.downloads()};
  components_.report(health, now);
  if (health.conditions != session_.health().conditions) {
    emit(health.conditions.empty()
             ? Notice{Level::Info, "this node is healthy again"}
             : Notice{Level::Warning,
                      "this node is unhealthy: " + conditions_text(health.conditions)});
  }
  session_.set_health(std::move(health), now);
}

void Node::drain_checks(Instant now) {
  for (health::CheckEffect& effect : checks_.take_effects())
    std::visit([&](auto& order) { emit(std::move(order)); }, effect);
  for (health::RunCheck& probe : reach_.take_due(now)) emit(std::move(probe));
  if (std::optional<ReachResults> results = reach_.take_results(now))
    session_.send(std::move(*results));
  if (!can_report_checks()) return;
  for (CheckReports& reports : checks_.take_reports(now)) session_.send(std::move(reports));
}

}  // namespace muster::agent
