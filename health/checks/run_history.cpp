#include "health/checks/run_history.h"

#include <algorithm>
#include <bit>

namespace muster::health {
namespace {

constexpr int kSeparateFailuresMin = 3;
constexpr int kCountedInRowMin = 6;

}  // namespace

void IntermittentFailure::add(bool failed, const FailedRuns& rule, int failure_threshold) {
  const std::uint32_t window =
      std::clamp(rule.window, FailedRuns::kWindowMin, FailedRuns::kWindowMax);
  good_in_row_ = failed ? 0 : good_in_row_ + 1;
  if (good_in_row_ >= window / 2) {
    *this = {};
    return;
  }
  // Count only the start of a long outage. Otherwise a few single failures after it would look like
  // many.
  if (failed && failed_in_row_ >= std::max(kCountedInRowMin, failure_threshold)) return;
  failed_in_row_ = failed ? failed_in_row_ + 1 : 0;
  if (!failed && failures_ == 0) return;
  failures_ = (failures_ << 1 | (failed ? 1U : 0U)) & (~std::uint64_t{0} >> (64 - window));
  runs_ = std::min(runs_ + 1, window);
  const auto percent =
      100 * static_cast<std::uint32_t>(std::popcount(failures_)) / std::max(runs_, window / 2);
  const bool is_repeated = std::popcount(failures_ & ~(failures_ >> 1)) >= kSeparateFailuresMin;
  if (is_repeated && percent >= rule.failing_percent) {
    level_ = CheckState::Failing;
  } else if (level_ == CheckState::Failing ? 2 * percent < rule.failing_percent
                                           : is_repeated && percent >= rule.warning_percent) {
    level_ = CheckState::Warning;
  }
}

bool RestartLoop::add(std::uint32_t count, Instant now) {
  constexpr Duration kWithin = std::chrono::minutes(10);
  if (count < count_) restarts_.fill(kNever);  // somebody has restarted it
  for (std::size_t i = 0; i < restarts_.size() && count_ + i < count; ++i) {
    std::shift_left(restarts_.begin(), restarts_.end(), 1);
    restarts_.back() = counted_at_;
  }
  count_ = count;
  counted_at_ = now;
  return restarts_.front() != kNever && now - restarts_.front() < kWithin;
}

HourOfRuns count_run(std::vector<HourOfRuns>& hours, bool good, WallTime now) {
  const WallTime hour = std::chrono::floor<std::chrono::hours>(now);
  std::erase_if(hours, [&](const HourOfRuns& one) {
    return one.from > hour || one.from <= hour - std::chrono::hours(kHoursOfRuns);
  });
  if (hours.empty() || hours.back().from != hour) hours.push_back({hour});
  ++hours.back().all;
  hours.back().good += good ? 1 : 0;
  HourOfRuns sum{hours.front().from};
  for (const HourOfRuns& one : hours) sum = {sum.from, sum.all + one.all, sum.good + one.good};
  return sum;
}

}  // namespace muster::health
