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
// A coordinator that has planned for this long without an abort resets the count.
inline constexpr Duration kAbortsForgottenAfter = std::chrono::seconds(60);

// The consecutive aborts of this master while it was the coordinator, as read at startup.
struct AbortHistory {
  std::uint32_t count = 0;
  std::uint64_t index = 0;  // the last command applied, or being applied, at the last abort
  // The workload that was being planned at the last abort inside the planner; empty if none.
  std::string workload{};
  bool operator==(const AbortHistory&) const = default;
};

// Callbacks that give the driver the data for recording an abort. An abort leaves no time for an
// effect, so they are called immediately. They must not block. Each may be empty.
struct AbortRecorder {
  std::function<void(bool coordinates)> set_coordinating{};
  std::function<void(std::uint64_t index)> set_index{};
  std::function<void(std::string_view workload)> set_workload{};  // empty if none is being planned
  std::function<void(std::uint32_t count)> set_count{};           // 0 clears the history
};

class AbortBreaker {
 public:
  AbortBreaker(AbortHistory history, AbortRecorder recorder);

  // The aborts that have suspended the planner; null if the planner may run.
  [[nodiscard]] const AbortHistory* suspension() const { return suspended_ ? &history_ : nullptr; }

  void set_coordinating(bool coordinates, Instant now);
  void before_apply(std::uint64_t index) const;
  // Call when `command` was accepted and changed the state. Returns true if the suspension ends.
  bool on_accepted(const Command& command, std::uint64_t index, Instant now);
  // Call when another master's snapshot was installed, which may contain an operator's change.
  // Returns true if the suspension ends.
  bool on_snapshot(std::uint64_t index, Instant now);
  [[nodiscard]] bool tick(Instant now);  // true if the suspension ends
  [[nodiscard]] Instant deadline() const;

 private:
  bool resume_after(std::uint64_t index, Instant now);

  AbortHistory history_;
  AbortRecorder recorder_;
  bool suspended_;
  bool coordinates_ = false;
  Instant since_{};  // when the coordinator role or the suspension last changed
};

// The message "master n1 aborted 3 times in a row ...", including the remedy.
[[nodiscard]] std::string suspension_text(const NodeName& master, const AbortHistory& history);

}  // namespace muster::agent
