// What does systemd's account of a unit mean for the instance that it is?
//
// Pure: the table of active, sub and load states of a service, after systemd 252 and 257.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/events.h"

namespace muster::agent {

// Properties of the unit and of its service, as systemd last told them: levels, which it repeats.
struct UnitState {
  std::string id;          // its own name; another one was asked for: that is an alias
  std::string load;        // "loaded", "not-found", "masked", "bad-setting", "error"
  std::string load_error;  // for people
  std::string active;      // "active", "reloading", "inactive", "failed", "activating", ...
  std::string sub;         // "running", "exited", "auto-restart", ...
  std::string file;        // "enabled", ...; empty: it has none
  std::string restart;     // Restart=
  std::string result;      // of its last run: "success", "exit-code", "signal", "oom-kill", ...
  // When it was last to start. 0: never, or systemd has unloaded it since, as it does with what is
  // inactive: then nothing here tells of its last run.
  std::uint64_t tried_at = 0;
  std::uint64_t condition = 1;    // its conditions were met then
  std::uint64_t unstoppable = 0;  // RefuseManualStop=
  std::uint64_t job = 0;          // that waits for it; 0: none
  std::uint64_t main_pid = 0;     // 0: none
  std::uint64_t restarts = 0;     // by systemd, since somebody else started it
  std::uint64_t exit_code = 0;    // of the main process, as in waitid(2): CLD_EXITED, ...
  std::uint64_t exit_status = 0;  // exit status or signal
  bool operator==(const UnitState&) const = default;
};

struct UnitAccount {
  std::optional<Progress> progress;  // nothing: none of it runs, and systemd will not start it
  bool failed = false;               // without progress, as the next two
  ProcessExited::Next next = ProcessExited::Next::Policy;
  std::string why{};  // as in ProcessChanged and ProcessExited
};
[[nodiscard]] UnitAccount account_of(const UnitState& state);
[[nodiscard]] bool ended_by_signal(const UnitState& state);  // its last main process

// Why it cannot be started on this node, until an operator has fixed that; empty: it can.
[[nodiscard]] std::string objection_to(const std::string& unit, const UnitState& state);

}  // namespace muster::agent
