#include "agent/core/node/own_alerts.h"

namespace muster::agent {

void OwnAlerts::on_evaluated(const std::vector<AlertRecord>& firing) {
  known_ = true;
  firing_.clear();
  for (const AlertRecord& alert : firing) firing_.emplace(fingerprint(alert.labels), alert);
}

std::optional<rpc::NodeAlerts> OwnAlerts::take_news() {
  if (!known_ || told_ == firing_) return std::nullopt;
  rpc::NodeAlerts news{.whole = !told_};
  const Alerts before = std::exchange(told_, firing_).value_or(Alerts{});
  for (const auto& [id, alert] : firing_) {
    const auto known = before.find(id);
    if (known == before.end() || known->second != alert) news.firing.push_back(alert);
  }
  for (const auto& [id, alert] : before) {
    if (!firing_.contains(id)) news.ended.push_back(id);
  }
  return news;
}

}  // namespace muster::agent
