#include "agent/core/node/own_reports.h"

#include <utility>

namespace muster::agent {

void OwnReports::send_registration(rpc::Register registration) {
  registered_id_ = registration.master_id;
  statuses_.clear();
  session_.send(std::move(registration));
  alerts_.on_registered();
  idle_rules_sent_ = false;
  send_alerts();
}

void OwnReports::send_statuses(Instant now) {
  rpc::StatusReport report{statuses_.take(session_.registered(), now)};
  if (!report.statuses.empty()) session_.send(std::move(report));
}

void OwnReports::on(const RulesEvaluated& event) {
  alerts_.on_evaluated(event.firing);
  if (std::exchange(idle_rules_, event.idle) != event.idle) idle_rules_sent_ = false;
  send_alerts();
}

void OwnReports::send_alerts() {
  if (!session_.registered()) return;
  if (auto update = alerts_.take_update()) session_.send(std::move(*update));
  if (idle_rules_.rules != 0 && !std::exchange(idle_rules_sent_, true)) session_.send(idle_rules_);
}

}  // namespace muster::agent
