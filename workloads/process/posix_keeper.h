// The launcher and the keepers: processes that start programs for a sandboxed agent, and hold their
// exit status. These keepers are unrelated to the lease keeper.
//
// A driver (fork, signals, /proc). The launcher lives as long as its agent's connection
// (posix_launcher.h), and forks a keeper as the parent of each program. The keeper of a command
// runs it, reports the result and exits. The keeper of an instance moves into a transient systemd
// scope, starts the instance there, and outlives agent and launcher. It leaves an exited instance a
// zombie until an agent has seen it. The exit status and the scope's count of OOM kills thus
// survive the agent's downtime. An instance keeps running if its keeper is killed.
#pragma once

#include <optional>

#include "workloads/process/posix_processes.h"

namespace muster::workloads {

// The `muster` subcommand that muster-launcher@.service runs.
inline constexpr const char* kLauncherCommand = "launch-workloads";

// Runs the launcher. Standard input is the agent's connection; errors go to stderr.
int launcher_main();

// The agent calls the remaining functions, from any thread. They do not block.

// True if the process has exited and a keeper holds it as a zombie.
[[nodiscard]] bool is_kept(const Process& process);

// Returns the exit status, and makes the keeper exit. Returns nothing if no keeper holds the
// process, or if the caller may not read the status.
[[nodiscard]] std::optional<Exit> reap_kept(const Process& process);

}  // namespace muster::workloads
