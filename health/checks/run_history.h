// What a node remembers of the past runs of one check, beyond those in a row.
//
// Pure.
#pragma once

#include <array>
#include <cstdint>

#include "base/model/check.h"

namespace muster::health {

// Notices a target that fails again and again, but not always. One outage, however long, and two
// short ones are left to failureThreshold, so that their end is seen at once.
class IntermittentFailure {
 public:
  void add(bool failed, const FailedRuns& rule, int failure_threshold);
  // The best state that the check may have.
  [[nodiscard]] CheckState level() const { return level_; }
  [[nodiscard]] bool is_active() const { return level_ != CheckState::Passing; }

 private:
  std::uint64_t failures_ = 0;  // a bit for each run, the latest lowest
  std::uint32_t runs_ = 0;      // among them
  std::uint32_t good_in_row_ = 0;
  int failed_in_row_ = 0;
  CheckState level_ = CheckState::Passing;
};

// Counts the runs of the last 24 hours, by the hour.
class RunCounts {
 public:
  struct Count {
    std::uint32_t all = 0;
    std::uint32_t good = 0;
  };
  void add(bool good, Instant now);
  [[nodiscard]] Count total() const;

 private:
  std::array<Count, 24> hours_{};
  std::int64_t latest_hour_ = 0;
};

}  // namespace muster::health
