#include "base/model/revisions.h"

#include <algorithm>

namespace muster {

RolloutState state_of(const WorkloadRollout& roll) {
  if (!roll.open()) return roll.rollback_to != 0 ? RolloutState::Reverted : RolloutState::Done;
  if (roll.pause == Pause::Failed) return RolloutState::Failed;
  if (roll.pause != Pause::No) return RolloutState::Paused;
  if (roll.rollback_to != 0) return RolloutState::Reverting;
  return roll.awaits_promotion ? RolloutState::AwaitsPromotion : RolloutState::Rolling;
}

std::string_view to_text(RolloutState state) {
  switch (state) {
    case RolloutState::Done: break;
    case RolloutState::Rolling: return "rolling";
    case RolloutState::AwaitsPromotion: return "awaits-promotion";
    case RolloutState::Paused: return "paused";
    case RolloutState::Reverting: return "reverting";
    case RolloutState::Reverted: return "reverted";
    case RolloutState::Failed: return "failed";
  }
  return "done";
}

std::string_view to_text(RevisionOutcome outcome) {
  return outcome == RevisionOutcome::Done         ? "done"
         : outcome == RevisionOutcome::Superseded ? "superseded"
                                                  : "reverted";
}

std::string_view to_text(RunState state) {
  switch (state) {
    case RunState::Running: break;
    case RunState::Succeeded: return "succeeded";
    case RunState::Failed: return "failed";
    case RunState::Replaced: return "replaced";
    case RunState::Missed: return "missed";
  }
  return "running";
}

std::optional<Revision> Revisions::find(std::uint64_t number) const {
  return past.find_last([&](const Revision& one) { return one.number == number; });
}

const JobRun* JobRecord::find(std::uint64_t number) const {
  const auto found = std::ranges::find(runs, number, &JobRun::number);
  return found == runs.end() ? nullptr : &*found;
}

std::size_t JobRecord::running() const {
  return static_cast<std::size_t>(std::count_if(
      runs.begin(), runs.end(), [](const JobRun& run) { return run.state == RunState::Running; }));
}

bool JobRecord::is_followed(const JobRun& run, const JobSpec& spec) const {
  return spec.overlap == Overlap::Forbid && std::ranges::any_of(runs, [&](const JobRun& one) {
           return one.state == RunState::Running && one.number > run.number && !one.placed;
         });
}

std::string JobRun::failure_text() const {
  std::string text = "run " + std::to_string(number);
  if (state != RunState::Running) return text + ": " + why;
  const auto worst = std::ranges::max_element(tasks, {}, &RunTask::failures);
  text += " keeps failing";
  if (worst != tasks.end() && !worst->node.empty()) text += " on " + worst->node;
  return text + ", and is still retried" + (why.empty() ? "" : ": " + why);
}

const JobRun* JobRecord::failing_run() const {
  constexpr std::uint32_t kFailuresMin = 3;
  if (const JobRun* ended = last_ended(); ended != nullptr && ended->state == RunState::Failed)
    return ended;
  const auto found = std::ranges::find_if(runs, [](const JobRun& run) {
    return std::ranges::any_of(run.tasks,
                               [](const RunTask& task) { return task.failures >= kFailuresMin; });
  });
  return found == runs.end() ? nullptr : &*found;
}

const JobRun* JobRecord::last_ended() const {
  const JobRun* found = nullptr;
  for (const JobRun& run : runs) {
    const bool ended = run.state == RunState::Succeeded || run.state == RunState::Failed;
    // Without a schedule, an earlier run is that of an earlier release, whenever it has ended.
    if (ended && (found == nullptr || next == WallTime{} || run.ended >= found->ended))
      found = &run;
  }
  return found;
}

}  // namespace muster
