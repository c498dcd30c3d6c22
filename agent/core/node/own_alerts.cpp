#include "agent/core/node/own_alerts.h"

namespace muster::agent {

void OwnAlerts::on_evaluated(const std::vector<AlertRecord>& firing) {
  known_ = true;
  firing_.clear();
  for (const AlertRecord& alert : firing) firing_.emplace(fingerprint(alert.labels), alert);
}

std::optional<rpc::NodeAlerts> OwnAlerts::take_update() {
  if (!known_ || sent_ == firing_) return std::nullopt;
  rpc::NodeAlerts update{.whole = !sent_};
  const Alerts before = std::exchange(sent_, firing_).value_or(Alerts{});
  for (const auto& [id, alert] : firing_) {
    const auto known = before.find(id);
    if (known == before.end() || known->second != alert) update.firing.push_back(alert);
  }
  for (const auto& [id, alert] : before) {
    if (!firing_.contains(id)) update.ended.push_back(id);
  }
  return update;
}

}  // namespace muster::agent
