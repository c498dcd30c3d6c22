#include "base/model/revisions.h"

#include <algorithm>

namespace muster {

RollState state_of(const Roll& roll) {
  if (!roll.open()) return roll.like != 0 ? RollState::Reverted : RollState::Done;
  if (roll.pause == Pause::Failed) return RollState::Failed;
  if (roll.pause != Pause::No) return RollState::Paused;
  if (roll.like != 0) return RollState::Reverting;
  return roll.awaits ? RollState::AwaitsPromotion : RollState::Rolling;
}

std::string_view to_text(RollState state) {
  switch (state) {
    case RollState::Done: break;
    case RollState::Rolling: return "rolling";
    case RollState::AwaitsPromotion: return "awaits-promotion";
    case RollState::Paused: return "paused";
    case RollState::Reverting: return "reverting";
    case RollState::Reverted: return "reverted";
    case RollState::Failed: return "failed";
  }
  return "done";
}

std::string_view to_text(Fate fate) {
  return fate == Fate::Done ? "done" : fate == Fate::Superseded ? "superseded" : "reverted";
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

const JobRun* JobRecord::last_ended() const {
  const JobRun* found = nullptr;
  for (const JobRun& run : runs) {
    const bool ended = run.state == RunState::Succeeded || run.state == RunState::Failed;
    if (ended && (found == nullptr || run.ended >= found->ended)) found = &run;
  }
  return found;
}

}  // namespace muster
