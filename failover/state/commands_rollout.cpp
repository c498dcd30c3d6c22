// Applies the commands that advance or roll back the rollout of a new version of the agents'
// configuration.
#include <utility>

#include "failover/state/applying.h"

namespace muster::failover {
namespace {

EventSubject agents_subject() { return {"config", std::string(kAgentsSet)}; }

const char* step_key(const Rollout& rollout) {
  switch (rollout.stage) {
    case Stage::Canary: return "config-step.canary";
    case Stage::Tenth: return "config-step.some";
    case Stage::All: return "config-step.all";
    case Stage::Reverted:
      return rollout.before == 0 ? "config-reverted.own-files" : "config-reverted";
    case Stage::None:
    case Stage::Done: break;
  }
  return "config-step.done";
}

}  // namespace

Applying::Said Applying::operator()(const StepConfig& c) {
  Rollout& rollout = state_.rollout;
  const bool begins = rollout.stage == Stage::Canary && rollout.nodes.empty();
  const bool forward =
      rollout.under_way() && (!rollout.paused || rollout.promoted) &&
      (begins ? c.stage == Stage::Canary && !c.nodes.empty() : c.stage > rollout.stage);
  const bool back = rollout.under_way() || rollout.stage == Stage::Done;
  if (c.attempt != rollout.attempt || !(c.stage == Stage::Reverted ? back : forward)) {
    return fail(Code::Conflict, "the roll-out has changed since that was decided");
  }
  rollout.stage = c.stage;
  rollout.nodes.insert(rollout.nodes.end(), c.nodes.begin(), c.nodes.end());
  if (c.stage > Stage::Tenth) rollout.nodes.clear();
  rollout.promoted = false;
  rollout.paused = rollout.paused && rollout.under_way();
  rollout.step_at = at_;
  if (c.stage == Stage::Reverted) rollout.why = c.why;
  return events_.announce(
      step_key(rollout), agents_subject(),
      {{"version", std::to_string(rollout.version)},
       {"canary", c.stage == Stage::Canary ? rollout.nodes.front() : ""},
       {"count", c.stage == Stage::Tenth ? std::to_string(rollout.nodes.size()) : ""},
       {"target", c.stage == Stage::Reverted ? std::to_string(rollout.before) : ""},
       {"reason", c.why}});
}

Applying::Said Applying::operator()(const SteerConfig& c) {
  Rollout& rollout = state_.rollout;
  if (!rollout.under_way()) return fail(Code::Conflict, "no version of agents is on its way");
  const char* key = "config-step.promoted";
  if (c.what == ConfigRolloutOrder::Promote) {
    rollout.promoted = true;
  } else {
    const bool was_paused = std::exchange(rollout.paused, c.what == ConfigRolloutOrder::Pause);
    key = rollout.paused ? "config-step.paused" : "config-step.resumed";
    if (was_paused == rollout.paused && version_ >= kRelease0_11) {  // older masters add an event
      return unchanged(EventWriter::answer(key, agents_subject(),
                                           {{"version", std::to_string(rollout.version)}}));
    }
  }
  return events_.announce(key, agents_subject(), {{"version", std::to_string(rollout.version)}});
}

}  // namespace muster::failover
