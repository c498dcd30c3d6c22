#include "health/checks/check_action.h"

#include <algorithm>

#include "base/quantity.h"

namespace muster::health {
namespace {

// How long a program may take from its start until it passes: systemd's default TimeoutStartSec=.
constexpr Duration kDefaultStartTime = std::chrono::seconds(90);

Duration start_time_of(const ProbeSpec& probe) {
  return probe.initial_delay != Duration{0} ? probe.initial_delay : kDefaultStartTime;
}

std::string action_name(const CheckAction& action) {
  return action.run.empty() ? "restart of " + action.restart_unit : action.run.front();
}

}  // namespace

void ActionState::on_passed(Instant now) {
  passed_at_ = now;
  not_before_ = {};
  is_wanted_ = has_acted_ = false;
}

bool ActionState::is_due(const CheckSpec& spec, Instant now) {
  if (run_ != 0) return false;
  if (!text_.empty() && ++failures_ < spec.probe.failure_threshold) return false;
  if (now < not_before_) return false;
  failures_ = 0;
  return true;
}

void ActionState::on_failed(const CheckSpec& spec, ProgramRights rights, bool has_passed,
                            std::vector<ActionAttempt>& attempts, WallAnchor now) {
  const CheckAction& action = *spec.on_failure;
  if (is_wanted_) {
    text_ = action_name(action) + " waits for a dependency, another node or a coordinator";
    return;
  }
  if (!is_due(spec, now.at)) return;
  for (ActionAttempt& one : attempts)
    one.at = std::min(one.at, now.wall);  // the clock was set back
  std::erase_if(attempts, [&](ActionAttempt one) { return now.wall - one.at >= action.interval; });
  if (const std::string why = why_action_forbidden(spec, rights); !why.empty()) {
    text_ = action_name(action) + " is refused: " + why;
  } else if (!has_passed && spec.constraints.empty()) {
    // It would start a program on a node that is not meant to have it.
    text_ = action_name(action) +
            " is refused: the check has never passed on this node; name its nodes with constraints";
  } else if (attempts.size() >= action.attempts) {
    text_ = action_name(action) + " is given up after " + std::to_string(action.attempts) +
            (action.attempts == 1 ? " attempt" : " attempts") + " within " +
            duration_text(action.interval);
  } else {
    is_wanted_ = true;
  }
}

void ActionState::start(const CheckSpec& spec, std::uint64_t run,
                        std::vector<ActionAttempt>& attempts, WallTime wall) {
  const CheckAction& action = *spec.on_failure;
  attempts.push_back({wall});
  text_ = action_name(action) + ", attempt " + std::to_string(attempts.size()) + " of " +
          std::to_string(action.attempts);
  run_ = run;
  is_wanted_ = false;
}

void ActionState::on_ended(const CheckSpec& spec, const ActionEnded& event,
                           std::vector<ActionAttempt>& attempts, Instant now) {
  run_ = 0;
  if (event.is_put_off && !attempts.empty()) attempts.pop_back();
  if (text_.empty()) return;  // the check has passed meanwhile
  has_acted_ = has_acted_ || !event.is_put_off;
  if (event.failure.empty()) {
    not_before_ = now + start_time_of(spec.probe);
  } else if (event.is_put_off) {
    text_ = action_name(*spec.on_failure) + " waits: " + event.failure;
  } else {
    text_ += ", failed: " + event.failure;
  }
}

// A start is over with the first good run.
Duration ActionState::start_time(const CheckSpec& spec, Instant now) const {
  const Duration longest = start_time_of(spec.probe);
  return passed_at_ == kNever ? longest : std::min(longest, now - passed_at_);
}

}  // namespace muster::health
