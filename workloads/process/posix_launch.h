// How does a program come to run in control groups of its own, as a child of this process?
//
// A driver (Linux, through posix_processes, posix_command and posix_limits). Free functions that
// block; any thread. An agent calls them itself, or has a keeper do it (posix_launcher.h).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/io/posix_open.h"
#include "base/model/workload.h"
#include "base/time.h"
#include "workloads/process/posix_command.h"
#include "workloads/process/posix_limits.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

struct Launch {
  ProcessStart start;  // without its groups, which are made of the next two
  std::string group;   // their name
  Limits limits;
  // Whose instance it is. Empty: it is a command that is run for its exit status.
  std::string workload;
  Duration timeout{};  // a command: for its run; an instance: for its end, when systemd stops it
  std::map<std::string, std::string> marks;  // of a command, as run_command() takes them
  CommandKind kind = CommandKind::Probe;     // likewise
  // Instead of starting it, a keeper opens the path in start.command as start.user. It answers with
  // the descriptor, and with the errno as the exit code.
  OpenFor opens = OpenFor::Nothing;
};

struct Launched {
  Process process;                  // an instance
  std::vector<std::string> groups;  // that the instance is in, as control_groups_of() has them
  CommandEnd end;                   // a command
};

// Returns when an instance runs, or a command has ended. `stop` is run_command()'s. Errors: those
// of start_process() and make_limiting_groups().
[[nodiscard]] Result<Launched> launch_child(const ControlGroups& here, Launch launch, int stop);

// What a process cannot do for those that it launches, and why, for people.
struct Shortcomings {
  std::map<std::string, std::string> unkept;  // as ControlGroups::unkept
  std::optional<Error> unsecluded;            // as can_seclude()
};
[[nodiscard]] Shortcomings shortcomings_of(const ControlGroups& here);

}  // namespace muster::workloads
