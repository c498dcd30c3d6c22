// What is a driver to send, and what may come of it?
//
// Plain values between the cores of alerting/ and alerting/receivers/, and how long to wait after a
// failure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "alerting/document.h"
#include "alerting/payload.h"
#include "base/time.h"

namespace muster::alerting {

// To be carried out, and answered once by its id.
struct Deliver {
  std::uint64_t id = 0;                   // never reused
  std::shared_ptr<const Integration> to;  // never null
  Notification notification;              // without alerts: to a heartbeat
};

struct DeliveryOutcome {
  int status = 0;  // HTTP's, or what stands for the same in mail; 0: no answer
  std::optional<Duration> retry_after;
  std::string error;  // what is wrong, for logs; with 2xx: what was left out. Never a secret
};
[[nodiscard]] constexpr bool succeeded(int status) { return status >= 200 && status < 300; }
[[nodiscard]] constexpr bool worth_a_retry(int status) {
  return status == 0 || status == 408 || status == 425 || status == 429 || status >= 500;
}
// What asking again would not change: 4xx but 408, 425 and 429, and having moved for good.
[[nodiscard]] constexpr bool is_final(int status) {
  return status == 301 || status == 308 ||
         (status >= 400 && status < 500 && !worth_a_retry(status));
}

struct DeliveryOptions {
  std::shared_ptr<const Document> document = std::make_shared<const Document>();  // never null
  WholeMatch whole_match{};
  std::string external_url{};  // where people look: externalURL, generatorURL
  // The last id of a Deliver: one for all who share a driver. Never null.
  std::shared_ptr<std::uint64_t> last_delivery = std::make_shared<std::uint64_t>(0);
  Duration retry_initial = std::chrono::milliseconds(300);
  int retry_growth_percent = 150;  // > 100
  Duration retry_cap = std::chrono::seconds(30);
  Duration retry_after_max = std::chrono::minutes(15);  // longer Retry-After are cut to this
  Duration patience = std::chrono::seconds(20);  // with a driver, beyond Integration::timeout
  // An end that a receiver did not take for so long is given up for it.
  Duration resolved_kept_for = std::chrono::hours(4);
  int deliveries_max = 8;  // at once towards one integration

  // min(retry_initial x 1.5^failures, retry_cap), and not less than the answer asks for.
  [[nodiscard]] Duration back_off(int failures, const DeliveryOutcome& outcome) const;
  [[nodiscard]] Deliver order(const Integration& to, Notification notification) const;
};

}  // namespace muster::alerting
