// Starts a program as a child of this process, in its own control groups.
//
// A driver (Linux, through posix_processes, posix_command and posix_limits). Free functions that
// block; any thread. An agent calls them directly or through a keeper (posix_launcher.h).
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
  ProcessStart start;  // without control groups; they are created from the next two fields
  std::string group;   // name of the control groups
  Limits limits;
  // The workload of an instance. Empty for a command that is run for its exit status.
  std::string workload;
  Duration timeout{};  // command: run time limit; instance: grace period when systemd stops it
  std::map<std::string, std::string> marks;  // commands only; see run_command()
  CommandKind kind = CommandKind::Probe;     // commands only
  // If set, the keeper starts nothing, and instead opens the path in start.command as start.user.
  // It replies with the descriptor, and with errno as the exit code.
  OpenFor opens = OpenFor::Nothing;
};

struct Launched {
  Process process;                  // set for an instance
  std::vector<std::string> groups;  // the instance's groups, from control_groups_of()
  CommandEnd end;                   // set for a command
};

// Returns when an instance is running or a command has exited. `stop`: as in run_command(). Errors:
// those of start_process() and make_limiting_groups().
[[nodiscard]] Result<Launched> launch_child(const ControlGroups& here, Launch launch, int stop);

// The features that a process cannot provide to the programs that it launches, with the reasons.
struct Shortcomings {
  std::map<std::string, std::string> unenforced;  // see ControlGroups::unenforced
  std::optional<Error> isolation_error;           // from can_isolate_mounts()
};
[[nodiscard]] Shortcomings shortcomings_of(const ControlGroups& here);

}  // namespace muster::workloads
