#include "alerting/delivery.h"

#include <algorithm>

namespace muster::alerting {

// Uses integer arithmetic, so that a replay gives the same times on every machine.
Duration DeliveryOptions::back_off(int failures, const DeliveryOutcome& outcome) const {
  Duration delay = retry_initial;
  for (int i = 0; i < failures && delay < retry_cap; ++i)
    delay = delay * retry_growth_percent / 100;
  const Duration asked = std::min(outcome.retry_after.value_or(Duration{0}), retry_after_max);
  return std::max(std::min(delay, retry_cap), asked);
}

Deliver DeliveryOptions::order(const Integration& to, Notification notification) const {
  notification.receiver = to.receiver;
  notification.external_url = external_url;
  return {++*last_delivery, {config, &to}, std::move(notification)};
}

}  // namespace muster::alerting
