#include "alerting/quorum_alert_sender.h"

#include <algorithm>

#include "alerting/muting.h"
#include "base/quantity.h"

namespace muster::alerting {

void QuorumAlertSender::configure(const DeliveryOptions& options) {
  options_ = options;
  pipeline_.configure(options);
  forwarding_.reset();
}

void QuorumAlertSender::set(std::optional<Alert> alert, const ClusterState& state, WallTime wall,
                            Instant now) {
  if (!alert) {
    if (forwarding_) forwarding_->end(firing_, wall, now);
    pipeline_.leave_incidents(firing_, [&](std::uint64_t flow) {
      return std::ranges::any_of(state.alerts, [&](const auto& one) {
        return find_notification_record(one.second, flow) != nullptr;
      });
    });
    return pipeline_.end(std::exchange(firing_, {}), wall, now);
  }
  // An incident that was open before may have been acknowledged, and would wake nobody.
  const std::string incident = incident_of(*alert);
  if (std::ranges::any_of(state.alerts, [&](const auto& one) {
        return text_in(one.second.annotations, kIncident) == incident;
      }))
    alert->annotations.set(kIncident, incident + " at " + utc_text(alert->starts_at));
  firing_ = fingerprint(alert->labels);
  alert->muted = Muting(state, options_.config, options_.whole_match, wall).of(*alert).any();
  pipeline_.put(firing_, *alert);
  if (!forwarding_ && !options_.config->alertmanagers.empty()) forwarding_.emplace(options_, now);
  if (forwarding_) forwarding_->put(firing_, record_of(*alert), alert->muted);
}

void QuorumAlertSender::hold() {
  pipeline_.mute([](const std::string& /*id*/, const Alert& /*alert*/) { return true; });
}

void QuorumAlertSender::on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall,
                                    Instant now) {
  pipeline_.on_delivery(id, outcome, wall, now);
  if (forwarding_) forwarding_->on_delivery(id, outcome, now);
}

std::vector<Deliver> QuorumAlertSender::tick(WallTime wall, Instant now) {
  std::vector<Deliver> orders;
  if (forwarding_ && now >= forwarding_->deadline()) orders = forwarding_->tick(wall, now);
  pipeline_.tick(wall, now);
  for (auto effects = pipeline_.take_effects(); !effects.empty();
       effects = pipeline_.take_effects()) {
    for (PipelineEffect& effect : effects) {
      if (auto* order = get_if<Deliver>(&effect)) orders.push_back(std::move(*order));
      const auto* note = std::get_if<Note>(&effect);
      if (note != nullptr && note->what == NotificationStep::Started)
        pipeline_.on_noted(note->flow, wall, now);
    }
  }
  return orders;
}

Instant QuorumAlertSender::deadline() const {
  return std::min(pipeline_.deadline(), forwarding_ ? forwarding_->deadline() : kNever);
}

}  // namespace muster::alerting
