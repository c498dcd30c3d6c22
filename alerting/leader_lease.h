// May this coordinator speak now, or may another one have said something newer?
//
// Core, owned by Dispatcher. No receiver checks a fencing token: a begin that a deposed coordinator
// repeats after its successor has told the end stands there for ever. What a quorum answers says
// who led when it was asked, however late the answer is read. So only a recent question counts.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/time.h"

namespace muster::alerting {

class LeaderLease {
 public:
  // In so long no successor is elected, writes an end down and tells it.
  static constexpr Duration kLasts = std::chrono::milliseconds(500);
  // Masters that are always slow must tell, too: of so many late answers the last one has to do,
  // unless it is far later than the one before.
  static constexpr int kLateAnswersMax = 8;
  static constexpr Duration kAskAgain = std::chrono::milliseconds(100);  // after a refusal

  [[nodiscard]] bool holds(Instant now) const { return now <= until_; }
  void led_at(Instant at) { until_ = std::max(until_, at + kLasts); }  // or later, by a quorum

  [[nodiscard]] Instant question_due() const { return asked_at_ ? kNever : not_before_; }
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
  int answers_ = 0;  // since it was used
  Duration took_{};  // the last of them
};

}  // namespace muster::alerting
