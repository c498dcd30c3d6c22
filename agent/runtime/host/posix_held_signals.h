// Who has told this agent to end before it could listen?
//
// A driver (POSIX). Signals that tell an agent something would kill one that has no handlers yet,
// and leave what runs here to nobody. So they wait in the kernel until the control loop takes them.
#pragma once

#include "base/io/posix_file.h"

namespace muster::agent {

// From now on SIGINT, SIGTERM, SIGUSR1 and SIGHUP wait, for the calling thread and those that it
// begins. What is executed must have its mask cleared.
void hold_signals();
// Those that wait come to the calling thread now. Pre: they have handlers.
void release_signals();
// From now on they do nothing: for an agent that ends, and whose handlers have gone.
void ignore_signals();
// SIGINT, SIGUSR1 or SIGTERM, if it waits; 0: nobody has told this agent to end.
[[nodiscard]] int held_end();
// Readable while held_end() is not 0; invalid when there are too many descriptors.
[[nodiscard]] Descriptor watch_held_end();

}  // namespace muster::agent
