// Interprets the state of a systemd unit as the state of an instance.
//
// Pure. Covers the active, sub and load states of a service, as in systemd 252 and 257.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/events.h"

namespace muster::agent {

// The properties of a unit and its service, as systemd last reported them. systemd also repeats
// values that have not changed.
struct UnitState {
  std::string id;          // the unit's real name; differs if an alias was requested
  std::string load;        // "loaded", "not-found", "masked", "bad-setting", "error"
  std::string load_error;  // human-readable
  std::string active;      // "active", "reloading", "inactive", "failed", "activating", ...
  std::string sub;         // "running", "exited", "auto-restart", ...
  std::string file;        // "enabled", ...; empty without a unit file
  std::string restart;     // Restart=
  std::string result;      // of its last run: "success", "exit-code", "signal", "oom-kill", ...
  // When systemd last tried to start the unit. 0 if never, or if systemd has since unloaded the
  // unit, as it does with inactive units. The other fields then say nothing about the last run.
  std::uint64_t tried_at = 0;
  std::uint64_t condition = 1;    // whether its conditions were met at that time
  std::uint64_t unstoppable = 0;  // RefuseManualStop=
  std::uint64_t job = 0;          // the unit's pending job; 0 if none
  std::uint64_t main_pid = 0;     // 0 if none
  std::uint64_t restarts = 0;     // by systemd, since the last explicit start
  std::uint64_t exit_code = 0;    // of the main process, as in waitid(2): CLD_EXITED, ...
  std::uint64_t exit_status = 0;  // exit status or signal
  std::uint64_t started_at = 0;   // when it was last started, in microseconds since 1970
  // When it last became active, and when it last ceased to be; in microseconds since the boot.
  std::uint64_t active_from = 0;
  std::uint64_t active_until = 0;
  std::uint64_t stop_timeout = 0;  // TimeoutStopSec=, in microseconds; 0 if unknown
  std::string bound_to;  // one unit of BindsTo=, whose crash stops this one; empty if none
  std::string part;      // one NAME@INSTANCE that has PartOf= for this unit; empty if none
  bool operator==(const UnitState&) const = default;
};

struct UnitSummary {
  std::optional<Progress> progress;  // empty if nothing runs and systemd will not start the unit
  bool failed = false;               // applies only without `progress`, like `next`
  ProcessExited::Next next = ProcessExited::Next::Policy;
  std::string why{};  // as in ProcessChanged and ProcessExited
};
[[nodiscard]] UnitSummary summarize_unit(const UnitState& state);
[[nodiscard]] bool ended_by_signal(const UnitState& state);  // about the unit's last main process

[[nodiscard]] Duration stop_timeout_of(const UnitState& state);  // a day for `infinity`

// Why the unit cannot be started on this node until an operator fixes it. Empty if it can.
[[nodiscard]] std::string why_unit_is_unusable(const std::string& unit, const UnitState& state);

}  // namespace muster::agent
