#include "alerting/forwarding.h"

#include <algorithm>

namespace muster::alerting {
namespace {

constexpr auto kAgainEvery = std::chrono::minutes(1);
constexpr auto kEndsAhead = 4 * kAgainEvery;
constexpr auto kEndKeptFor = std::chrono::minutes(15);
constexpr std::size_t kAtOnce = 500;

}  // namespace

Forwarding::Forwarding(DeliveryOptions options, Instant now)
    : options_(std::move(options)),
      targets_(options_.config->alertmanagers.size()),
      again_at_(now + kAgainEvery) {}

void Forwarding::configure(DeliveryOptions options) {
  options_ = std::move(options);
  targets_.assign(options_.config->alertmanagers.size(), {});
  for (const auto& [id, entry] : alerts_) changed(id);
}

void Forwarding::changed(const std::string& id) {
  for (Target& target : targets_) target.unsent.insert(id);
}

void Forwarding::put(const std::string& id, const AlertRecord& alert, bool is_muted) {
  const auto [at, fresh] = alerts_.try_emplace(id);
  Entry& entry = at->second;
  // Resend a renewed alert, or the Alertmanager would resolve it at the old end time. Only a later
  // end time counts, so that an alert that is echoed back does not loop forever.
  const bool renewed = alert.ends_at > entry.ends_at;
  if (fresh || renewed || entry.forget_at != kNever ||
      entry.alert.annotations != alert.annotations || entry.alert.muted != is_muted)
    changed(id);
  // What a receiver has got, an earlier coordinator has also forwarded.
  const bool was_sent =
      (entry.was_sent && entry.forget_at == kNever) || !alert.notifications.empty();
  entry = {alert_of(alert), alert.ends_at, kNever, was_sent};
  entry.alert.muted = is_muted;
  if (alert.source == AlertSource::Outside) return;
  const std::string incident(alert.annotations.contains(kIncident)
                                 ? alert.annotations.at(kIncident)
                                 : text_in(alert.labels, "alertname"));
  entry.alert.labels.set(kIncident, incident);
}

void Forwarding::mute(const std::function<bool(const std::string&, const Alert&)>& is_muted) {
  for (auto& [id, entry] : alerts_) {
    if (entry.forget_at != kNever || is_muted(id, entry.alert) == entry.alert.muted) continue;
    entry.alert.muted = !entry.alert.muted;
    if (!entry.was_sent) changed(id);
  }
}

void Forwarding::end(const std::string& id, WallTime at, Instant now) {
  const auto found = alerts_.find(id);
  if (found == alerts_.end() || found->second.forget_at != kNever) return;
  found->second.ends_at = std::max(at, found->second.alert.starts_at);
  found->second.forget_at = now + kEndKeptFor;
  changed(id);
}

void Forwarding::on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, Instant now) {
  for (Target& target : targets_) {
    if (target.delivery != id || id == 0) continue;
    const bool done = succeeded(outcome.status) || is_rejection(outcome.status);
    if (!done) target.unsent.insert(target.sent.begin(), target.sent.end());
    target.not_before = done ? now : now + options_.back_off(target.failures, outcome);
    target.failures = done ? 0 : target.failures + 1;
    target.sent.clear();
    target.delivery = 0;
  }
}

std::vector<Deliver> Forwarding::tick(WallTime wall, Instant now) {
  if (now >= again_at_) {
    again_at_ = now + kAgainEvery;
    std::erase_if(alerts_, [&](const auto& entry) { return entry.second.forget_at <= now; });
    for (const auto& [id, entry] : alerts_) changed(id);
  }
  std::vector<Deliver> orders;
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    Target& target = targets_[i];
    if (now >= target.not_before) on_delivery(target.delivery, {}, now);
    if (now < target.not_before) continue;
    Notification notification;
    while (!target.unsent.empty() && target.sent.size() < kAtOnce) {
      const auto found = alerts_.find(target.unsent.extract(target.unsent.begin()).value());
      // An Alertmanager would resolve an alert that it has if it were no longer sent.
      if (found == alerts_.end() || (found->second.alert.muted && !found->second.was_sent))
        continue;
      Entry& entry = found->second;
      entry.was_sent = true;
      // Never extend the end time that the alert came with: the Alertmanager may be this cluster
      // itself.
      const WallTime ends_at = entry.ends_at != WallTime{} ? entry.ends_at : wall + kEndsAhead;
      notification.alerts.push_back(
          {entry.alert, found->first, entry.forget_at == kNever, ends_at});
      target.sent.push_back(found->first);
    }
    if (target.sent.empty()) continue;
    const Integration& to = options_.config->alertmanagers[i];
    target.delivery = orders.emplace_back(options_.order(to, std::move(notification))).id;
    target.not_before = now + to.timeout + options_.driver_grace;
  }
  return orders;
}

Instant Forwarding::deadline() const {
  Instant next = again_at_;
  for (const Target& target : targets_) {
    if (target.delivery != 0 || !target.unsent.empty()) next = std::min(next, target.not_before);
  }
  return next;
}

}  // namespace muster::alerting
