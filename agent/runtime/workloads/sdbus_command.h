// Describes a workload's command as a transient systemd service.
//
// A driver (libsystemd's sd-bus). The service runs like a process that the agent starts itself:
// without a shell or any expansion, with the same variables, and with the agent's directories
// hidden. Its output goes to the journal, where each line names the workload and the instance.
#pragma once

#include <string>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/posix_workload_context.h"

struct sd_bus_message;

namespace muster::agent {

// Appends the arguments of StartTransientUnit. Returns a negative sd-bus error on failure. Pre: if
// the workload has `env`, write_variables() has written it.
[[nodiscard]] int append_command(sd_bus_message* message, const std::string& unit,
                                 const StartProcess& order, const WorkloadContext& context);

}  // namespace muster::agent
