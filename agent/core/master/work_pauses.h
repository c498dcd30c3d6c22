// Keeps the control loop of a slow master responsive enough for heartbeats and lease renewals.
//
// A core; owned by Master. Applying a batch, planning the next batch and evaluating alerts usually
// happen in one turn of the loop. After a long turn, each gets its own turn, with a pause in
// between.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace muster::agent {

class WorkPauses {
 public:
  // on_long_turn() and after_work() return the earliest time for the next plan or evaluation.
  // `input_delay` is how long agents' messages wait to be read. The pause gives time for reading
  // them.
  [[nodiscard]] Instant on_long_turn(Duration took, Duration input_delay, Instant now) {
    slow_until_ = now + kSlowFor;
    if (now < next_pause_) return Instant::min();  // long turns must not delay plans forever
    const Duration pause =
        std::min(std::min(took / 2, kUsualPauseMax) + 2 * input_delay, kPauseMax);
    next_pause_ = now + pause + took / 2;
    return now + pause;
  }
  [[nodiscard]] Instant after_work(Instant now) const {
    return is_slow(now) ? now + std::chrono::milliseconds(1) : Instant::min();
  }
  [[nodiscard]] bool is_slow(Instant now) const { return now < slow_until_; }

  // In a large cluster, the cores look at the routine reports of a few milliseconds together.
  void gather_reports(Instant now) { reports_due_ = std::min(reports_due_, now + kGatheredFor); }
  void on_settled() { reports_due_ = kNever; }
  [[nodiscard]] Instant reports_due() const { return reports_due_; }

 private:
  static constexpr Duration kGatheredFor = std::chrono::milliseconds(5);
  static constexpr Duration kSlowFor = std::chrono::seconds(5);
  static constexpr Duration kUsualPauseMax = std::chrono::milliseconds(100);
  static constexpr Duration kPauseMax = std::chrono::seconds(1);

  Instant slow_until_ = Instant::min();
  Instant next_pause_ = Instant::min();
  Instant reports_due_ = kNever;
};

}  // namespace muster::agent
