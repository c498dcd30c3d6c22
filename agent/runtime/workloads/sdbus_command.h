// What is a workload's command as a transient service of systemd?
//
// Driver (libsystemd's sd-bus). The service runs as a process of the agent's would: without a shell
// and without any expansion, with the same variables, and without a view of what is the agent's
// own. Its output goes to the journal, where each line names the workload and the instance.
#pragma once

#include <string>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/posix_surroundings.h"

struct sd_bus_message;

namespace muster::agent {

// Appends the arguments of StartTransientUnit; below 0: it failed, as of sd-bus. Pre: if the
// workload has `env`, write_variables() has written that.
[[nodiscard]] int append_command(sd_bus_message* message, const std::string& unit,
                                 const StartProcess& order, const Surroundings& around);

}  // namespace muster::agent
