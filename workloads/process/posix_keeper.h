// Who is a program's parent when its agent is not, and how does the agent learn how it ended?
//
// A driver (fork, signals, /proc): the whole of two small processes. The launcher lives as long as
// its agent's connection (posix_launcher.h) and forks a keeper for each program. The keeper of a
// command runs it, answers and ends. The keeper of an instance moves into a transient scope of
// systemd, starts the instance there and outlives agent and launcher. It leaves an ended instance a
// zombie until an agent has seen it: so the exit status and the scope's count of kills for memory
// wait also for an agent that was away. An instance whose keeper is killed runs on.
#pragma once

#include <optional>

#include "workloads/process/posix_processes.h"

namespace muster::workloads {

// The argument with which muster-launcher@.service begins `muster`.
inline constexpr const char* kLauncherCommand = "launch-workloads";

// The launcher. Its standard input is the agent's connection; trouble goes to stderr.
int launcher_main();

// The rest is for the agent; any thread, and nothing waits.

// It has ended, and a keeper holds on to it.
[[nodiscard]] bool is_kept(const Process& process);

// How it ended; its keeper ends then. Empty: it is not kept, or this process may not know.
[[nodiscard]] std::optional<Exit> reap_kept(const Process& process);

}  // namespace muster::workloads
