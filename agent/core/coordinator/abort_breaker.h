// The circuit breaker that suspends the planner of a master after repeated aborts.
//
// Core; owned by Master. A bug that aborts the planner on some state would abort each new
// coordinator in turn, and no command could change that state. So a master that has aborted three
// times in a row while it coordinated runs without its planner, until an operator changes
// something or a delay is over. The delay doubles with each further abort.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/model/command.h"
#include "base/time.h"

namespace muster::agent {

inline constexpr std::uint32_t kAbortsUntilSuspended = 3;
inline constexpr Duration kFirstPlannerRetry = std::chrono::minutes(1);
inline constexpr Duration kLongestPlannerRetry = std::chrono::hours(1);
// A coordinator that has planned for this long has ended the series of aborts.
inline constexpr Duration kAbortsForgottenAfter = std::chrono::seconds(60);

// The aborts in a row of this master while it coordinated, as found at its start.
struct AbortHistory {
  std::uint32_t count = 0;
  std::uint64_t index = 0;  // the last command that was applied, or being applied, at the last one
  std::string workload{};   // being planned at the last one that came in the planner; empty: none
  bool operator==(const AbortHistory&) const = default;
};

// What the driver needs to record an abort. An abort leaves no time for an effect, so these are
// called at once. They must not block. Each may be empty.
struct AbortRecorder {
  std::function<void(bool coordinates)> set_coordinating{};
  std::function<void(std::uint64_t index)> set_index{};
  std::function<void(std::string_view workload)> set_workload{};  // empty: none is being planned
  std::function<void(std::uint32_t count)> set_count{};           // 0: the history is empty now
};

class AbortBreaker {
 public:
  AbortBreaker(AbortHistory history, AbortRecorder recorder);

  // Null: the planner may run.
  [[nodiscard]] const AbortHistory* suspension() const { return suspended_ ? &history_ : nullptr; }

  void set_coordinating(bool coordinates, Instant now);
  void before_apply(std::uint64_t index) const;
  // `command` was accepted and changed something. True: it has ended the suspension.
  bool on_accepted(const Command& command, std::uint64_t index, Instant now);
  // Another master's snapshot was installed, which may hold an operator's change. True: likewise.
  bool on_snapshot(std::uint64_t index, Instant now);
  [[nodiscard]] bool tick(Instant now);  // true: likewise
  [[nodiscard]] Instant deadline() const;

 private:
  bool resume_after(std::uint64_t index, Instant now);

  AbortHistory history_;
  AbortRecorder recorder_;
  bool suspended_;
  bool coordinates_ = false;
  Instant since_{};  // it coordinates with its planner, or without
};

// "master n1 aborted 3 times in a row while it coordinated, ...", with the remedy.
[[nodiscard]] std::string suspension_text(const NodeName& master, const AbortHistory& history);

}  // namespace muster::agent
