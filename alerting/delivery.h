// Defines a request to deliver a notification, its outcome, and the retry policy.
//
// Plain values that pass between the cores of alerting/ and the drivers of alerting/receivers/.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "alerting/alerting_config.h"
#include "alerting/payload.h"
#include "base/time.h"

namespace muster::alerting {

// A request to a driver. The driver reports the outcome exactly once, under `id`.
struct Deliver {
  std::uint64_t id = 0;                   // never reused
  std::shared_ptr<const Integration> to;  // never null
  Notification notification;              // has no alerts if it is a heartbeat
};

struct DeliveryOutcome {
  int status = 0;  // the HTTP status, or its equivalent for mail; 0 if there was no response
  std::optional<Duration> retry_after;
  // The error, for logs. With a 2xx status, it says what was left out. Never contains a secret.
  std::string error;
  bool is_unsent = false;  // the receiver cannot have got it
};
[[nodiscard]] constexpr bool succeeded(int status) { return status >= 200 && status < 300; }
[[nodiscard]] constexpr bool worth_a_retry(int status) {
  return status == 0 || status == 408 || status == 425 || status == 429 || status >= 500;
}
// A permanent redirect, or a 4xx status other than 408, 425 and 429.
[[nodiscard]] constexpr bool is_rejection(int status) {
  return status == 301 || status == 308 ||
         (status >= 400 && status < 500 && !worth_a_retry(status));
}

struct DeliveryOptions {
  std::shared_ptr<const AlertingConfig> config =
      std::make_shared<const AlertingConfig>();  // never null
  WholeMatch whole_match{};
  std::string external_url{};  // the link in notifications: externalURL and generatorURL
  // The last Deliver::id issued. All users of one driver share this counter. Never null.
  std::shared_ptr<std::uint64_t> last_delivery = std::make_shared<std::uint64_t>(0);
  Duration retry_initial = std::chrono::milliseconds(300);
  int retry_growth_percent = 150;  // > 100
  Duration retry_cap = std::chrono::seconds(30);
  Duration retry_after_max = std::chrono::minutes(15);  // the upper limit for Retry-After
  // How long to wait for a driver beyond Integration::timeout.
  Duration driver_grace = std::chrono::seconds(20);
  // A resolved notification is dropped if its receiver has not accepted it within this time.
  Duration resolved_kept_for = std::chrono::hours(24);
  int deliveries_max = 8;  // concurrent deliveries per integration

  // Returns min(retry_initial x 1.5^failures, retry_cap), but at least the response's Retry-After.
  [[nodiscard]] Duration back_off(int failures, const DeliveryOutcome& outcome) const;
  [[nodiscard]] Deliver order(const Integration& to, Notification notification) const;
};

}  // namespace muster::alerting
