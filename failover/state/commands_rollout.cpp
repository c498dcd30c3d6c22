// What the commands do by which a version of the agents' configuration goes out, and comes back.
#include <utility>

#include "failover/state/applying.h"

namespace muster::failover {
namespace {

constexpr const char* kAgentsSubject = "config/agents";

std::string agents_version(std::uint64_t version) {
  return "version " + std::to_string(version) + " of agents";
}

std::string step_text(const Rollout& rollout) {
  switch (rollout.stage) {
    case Stage::Canary: return " goes to its canary " + rollout.nodes.front();
    case Stage::Tenth: return " goes to " + std::to_string(rollout.nodes.size()) + " nodes";
    case Stage::All: return " goes to all nodes";
    case Stage::None:
    case Stage::Done:
    case Stage::Reverted: break;
  }
  return " is good";
}

}  // namespace

std::string Applying::roll_out(std::uint64_t version, const NodeName& canary) {
  const ConfigSet& set = std::as_const(state_).sets.at(kAgentsSet);
  const SetVersion* good = version_in(set, state_.rollout.good());
  const bool known = good != nullptr && good->files == version_in(set, version)->files;
  state_.rollout = {.attempt = index_,
                    .stage = known ? Stage::Done : Stage::Canary,
                    .version = version,
                    .before = known ? version : state_.rollout.good(),
                    .canary = canary,
                    .began = at_,
                    .step_at = at_};
  return known ? "; it is as the last good one, and goes to all nodes at once"
               : "; it goes to one node first: `muster config list` says how far it is";
}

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
  std::string text = agents_version(rollout.version);
  if (c.stage != Stage::Reverted) {
    event("config-step", kAgentsSubject,
          text.append(step_text(rollout)).append(": ").append(c.why));
    return text;
  }
  rollout.why = c.why;
  text += " is taken back, all return to " +
          (rollout.before == 0 ? "their own files" : "version " + std::to_string(rollout.before));
  event("config-reverted", kAgentsSubject, text.append(": ").append(c.why));
  return text;
}

Applying::Said Applying::operator()(const SteerConfig& c) {
  Rollout& rollout = state_.rollout;
  if (!rollout.under_way()) return fail(Code::Conflict, "no version of agents is on its way");
  std::string text = agents_version(rollout.version);
  if (c.what == Steering::Promote) {
    rollout.promoted = true;
    text += " takes its next step now";
  } else {
    rollout.paused = c.what == Steering::Pause;
    text += rollout.paused ? " is paused; a failure still takes it back" : " goes on";
  }
  event("config-step", kAgentsSubject, text + on_behalf());
  return text;
}

}  // namespace muster::failover
