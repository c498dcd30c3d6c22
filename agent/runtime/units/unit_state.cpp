#include "agent/runtime/units/unit_state.h"

#include <algorithm>

namespace muster::agent {
namespace {

using Next = ProcessExited::Next;

constexpr std::uint64_t kExited = 1;  // CLD_EXITED
constexpr std::uint64_t kDumped = 3;  // CLD_DUMPED

bool skipped(const UnitState& state) { return state.tried_at != 0 && state.condition == 0; }

// "exit 3"; "signal 6, core dumped"; "oom-kill, signal 9".
std::string how_it_ended(const UnitState& state) {
  if (skipped(state)) return "not started: a condition of its unit is not met on this node";
  std::string how;
  if (state.exit_code == kExited) {
    how = "exit " + std::to_string(state.exit_status);
  } else if (state.exit_code != 0) {
    how = "signal " + std::to_string(state.exit_status);
    if (state.exit_code == kDumped) how += ", core dumped";
  }
  const std::string& result = state.result;
  const bool is_plain_result =
      result == "success" || result == "exit-code" || result == "signal" || result == "core-dump";
  if (is_plain_result && !how.empty()) return how;
  return how.empty() ? result : result + ", " + how;
}

UnitSummary ended(const UnitState& state) {
  if (state.active == "inactive" && state.tried_at == 0) return {std::nullopt, true};  // unknown
  const bool failed = state.active == "failed" || skipped(state);
  // A unit with Restart= that stays down has hit its start limit, or exited in a way that prevents
  // a restart. In both cases systemd has given up.
  const bool given_up =
      state.active == "failed" && (state.restart != "no" || state.result == "start-limit-hit");
  std::string how = how_it_ended(state);
  if (given_up) how += "; systemd does not start it again";
  return {std::nullopt, failed, given_up ? Next::GiveUp : Next::Policy, std::move(how)};
}

}  // namespace

UnitSummary summarize_unit(const UnitState& state) {
  if (state.sub.find("auto-restart") != std::string::npos) {
    return {Progress::Restarting, false, Next::Policy,
            how_it_ended(state) + "; systemd starts it again"};
  }
  if (state.active == "active" && state.sub == "exited") {
    return {std::nullopt, false, Next::Nothing, how_it_ended(state) + "; it stays active"};
  }
  if (state.active == "active" || state.active == "reloading" || state.active == "refreshing") {
    return {Progress::Up, false, Next::Policy, ""};
  }
  if (state.active == "activating") {
    return {Progress::Starting, false, Next::Policy, "systemd: " + state.sub};
  }
  if (state.active == "inactive" || state.active == "failed") {
    if (state.job == 0) return ended(state);
    return {Progress::Starting, false, Next::Policy, "systemd has yet to start it"};
  }
  return {Progress::Ending, false, Next::Policy, "systemd: " + state.sub};
}

bool ended_by_signal(const UnitState& state) { return state.exit_code > kExited; }

Duration stop_timeout_of(const UnitState& state) {
  constexpr std::uint64_t kLongest = std::chrono::microseconds(std::chrono::days(1)).count();
  return std::chrono::microseconds(std::min(state.stop_timeout, kLongest));
}

std::string why_unit_is_unusable(const std::string& unit, const UnitState& state) {
  if (state.load == "loaded") {
    if (state.id != unit) return unit + " is another name of " + state.id + ": set unit to that";
    if (state.unstoppable == 0) return "";
    return unit + " has RefuseManualStop=yes: muster could neither stop nor move it";
  }
  if (state.load == "not-found") {
    std::string why = "there is no unit " + unit + " on this node";
    if (unit.find('@') != std::string::npos) return why;
    return why + "; if it is a template, write " + unit.substr(0, unit.rfind('.')) + "@.service";
  }
  if (state.load == "masked") {
    return unit + " is masked on this node: `systemctl unmask " + unit + "` lifts that";
  }
  return unit + " cannot be loaded on this node: " +
         (state.load_error.empty() ? state.load : state.load_error) + "; `systemd-analyze verify " +
         unit + "` says more";
}

}  // namespace muster::agent
