// Keeps statistics on a node's past runs of one check: intermittent failures, restarts of its
// unit, and the number of runs in the last day.
//
// Pure.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "base/model/check.h"

namespace muster::health {

// Detects a target that fails repeatedly, but not always. One outage of any length, or two short
// outages, are left to failureThreshold, so that a recovery is noticed immediately.
class IntermittentFailure {
 public:
  void add(bool failed, const FailedRuns& rule, int failure_threshold);
  // The best state that the check may have.
  [[nodiscard]] CheckState level() const { return level_; }
  [[nodiscard]] bool is_active() const { return level_ != CheckState::Passing; }
  [[nodiscard]] bool has_failures() const { return failures_ != 0; }

 private:
  std::uint64_t failures_ = 0;  // one bit per run; the lowest bit is the latest run
  std::uint32_t runs_ = 0;      // the number of runs in failures_
  std::uint32_t good_in_row_ = 0;
  int failed_in_row_ = 0;
  CheckState level_ = CheckState::Passing;
};

// Detects a service that is active whenever it is examined, but crashes in between.
class RestartLoop {
 public:
  // `count` is systemd's counter. Returns true if it has risen by three within ten minutes.
  [[nodiscard]] bool add(std::uint32_t count, Instant now);

 private:
  std::uint32_t count_ = 0;
  Instant counted_at_ = kNever;
  // The earliest possible times of the last restarts, oldest first.
  std::array<Instant, 3> restarts_{kNever, kNever, kNever};
};

// Adds a run to those of the last 24 hours, and returns their sum.
HourOfRuns count_run(std::vector<HourOfRuns>& hours, bool good, WallTime now);

}  // namespace muster::health
