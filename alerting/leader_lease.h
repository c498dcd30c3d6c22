// Decides whether this coordinator may still send notifications.
//
// Core, owned by Dispatcher. Receivers do not check a fencing token. If a deposed coordinator
// repeats a firing notification after its successor sent the resolved notification, the alert stays
// open at the receiver forever. A quorum's answer proves leadership only for the time of the query,
// however late the answer is read. So only a recent query counts.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/time.h"

namespace muster::alerting {

class LeaderLease {
 public:
  // Too short for a successor to be elected, record a resolved alert and send its notification.
  static constexpr Duration kLasts = std::chrono::milliseconds(500);
  // An answer that takes longer than kLasts arrives with the lease already expired, but masters
  // that are always this slow must still notify. After this many answers without a use of the
  // lease, the lease therefore starts at the answer instead of the query, unless that answer took
  // more than twice as long as the previous one.
  static constexpr int kLateAnswersMax = 8;
  static constexpr Duration kAskAgain = std::chrono::milliseconds(100);  // after a refusal

  [[nodiscard]] bool holds(Instant now) const { return now <= until_; }
  // A quorum has confirmed leadership at `at` or later.
  void led_at(Instant at) { until_ = std::max(until_, at + kLasts); }

  [[nodiscard]] Instant query_due() const { return asked_at_ ? kNever : not_before_; }
  void on_asked(Instant now) { asked_at_ = now; }
  void on_answer(bool leads, Instant now) {
    const std::optional<Instant> asked_at = std::exchange(asked_at_, std::nullopt);
    if (!leads || !asked_at) {
      not_before_ = now + kAskAgain;
      return;
    }
    const Duration took = now - *asked_at;
    const bool usual = took <= 2 * std::exchange(took_, took);
    led_at(++answers_ >= kLateAnswersMax && usual ? now : *asked_at);
  }
  void on_used() { answers_ = 0; }

 private:
  Instant until_ = Instant::min();
  std::optional<Instant> asked_at_;
  Instant not_before_{};
  int answers_ = 0;  // answers since the lease was last used
  Duration took_{};  // how long the last answer took
};

}  // namespace muster::alerting
