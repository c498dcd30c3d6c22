#include "agent/core/coordinator/abort_breaker.h"

#include <algorithm>
#include <utility>

#include "base/quantity.h"

namespace muster::agent {
namespace {

// True if a user made the command and it can change the plan. Keys, leases and posted alerts do not
// count, because they are written all the time. Silences do not count, because silencing the alert
// changes no plan.
bool is_operators_change(const Command& command) {
  const CommandKind& kind = kind_of(command.body);
  return command.by.somebody() && kind.role && !kind.leaves_plan &&
         !holds_alternative<PutSilence>(command.body) &&
         !holds_alternative<DeleteSilence>(command.body);
}

Duration retry_delay(const AbortHistory& history) {
  Duration delay = kFirstPlannerRetry;
  for (auto count = kAbortsUntilSuspended; count < history.count && delay < kLongestPlannerRetry;
       ++count)
    delay *= 2;
  return std::min(delay, kLongestPlannerRetry);
}

}  // namespace

AbortBreaker::AbortBreaker(AbortHistory history, AbortRecorder recorder)
    : history_(std::move(history)),
      recorder_(std::move(recorder)),
      suspended_(history_.count >= kAbortsUntilSuspended) {}

void AbortBreaker::set_coordinating(bool coordinates, Instant now) {
  coordinates_ = coordinates;
  since_ = now;
  if (recorder_.set_coordinating) recorder_.set_coordinating(coordinates);
}

void AbortBreaker::before_apply(std::uint64_t index) const {
  if (recorder_.set_index) recorder_.set_index(index);
}

bool AbortBreaker::on_accepted(const Command& command, std::uint64_t index, Instant now) {
  return suspended_ && is_operators_change(command) && resume_after(index, now);
}

bool AbortBreaker::on_snapshot(std::uint64_t index, Instant now) {
  return suspended_ && resume_after(index, now);
}

// Ends the suspension if `index` is later than the last abort. One more abort then suspends the
// planner again, but a plain restart does not.
bool AbortBreaker::resume_after(std::uint64_t index, Instant now) {
  if (index <= history_.index) return false;  // the log is being replayed
  suspended_ = false;
  if (recorder_.set_count) recorder_.set_count(kAbortsUntilSuspended - 1);
  since_ = now;
  return true;
}

// The count is kept when the delay is over, so that the next abort causes a longer delay.
bool AbortBreaker::tick(Instant now) {
  if (now < deadline()) return false;
  since_ = now;
  if (std::exchange(suspended_, false)) return true;
  history_ = {};
  if (recorder_.set_count) recorder_.set_count(0);
  return false;
}

Instant AbortBreaker::deadline() const {
  if (!coordinates_ || history_.count == 0) return kNever;
  return since_ + (suspended_ ? retry_delay(history_) : kAbortsForgottenAfter);
}

std::string suspension_text(const NodeName& master, const AbortHistory& history) {
  const bool named = !history.workload.empty();
  return "master " + master + " aborted " + std::to_string(history.count) +
         " times in a row while it was the coordinator" +
         (named ? ", planning workload " + history.workload : "") +
         ". It places, moves and fails over nothing; running instances keep their leases. Planning "
         "resumes after " +
         duration_text(retry_delay(history)) +
         ", or after an operator's next change, such as `muster delete " +
         (named ? history.workload : "NAME") +
         "`. Run `muster snapshot save` first, for a bug report";
}

}  // namespace muster::agent
