// Blocks the agent's signals during startup, and detects a request to stop in that time.
//
// A driver (POSIX). These signals would kill an agent that has no handlers yet, and leave its
// workloads unmanaged. So they stay pending in the kernel until the control loop handles them.
#pragma once

#include "base/io/posix_file.h"

namespace muster::agent {

// Blocks SIGINT, SIGTERM, SIGUSR1 and SIGHUP for the calling thread and the threads that it starts.
// The signal mask must be cleared before another program is executed.
void hold_signals();
// Unblocks the signals, so that pending ones reach the calling thread. Pre: they have handlers.
void release_signals();
// Ignores the signals. For an agent that is exiting and has removed its handlers.
void ignore_signals();
// Returns SIGINT, SIGUSR1 or SIGTERM if that signal is pending, or 0 if none is.
[[nodiscard]] int pending_stop_signal();
// Readable while pending_stop_signal() is not 0. Invalid if the process is out of descriptors.
[[nodiscard]] Descriptor watch_stop_signals();

}  // namespace muster::agent
