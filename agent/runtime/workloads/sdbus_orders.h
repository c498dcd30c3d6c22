// Translates UnitOrders into messages to systemd, and systemd's messages into calls of
// UnitInstances.
//
// A driver (libsystemd's sd-bus). The functions run on the connection's thread, and never block.
#pragma once

#include "agent/runtime/units/unit_instances.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/io/sdbus_systemd.h"

namespace muster::agent {

// Call this when the connection is established. Pre: `instances` outlives `systemd`.
void subscribe_to_units(SdbusSystemd& systemd, UnitInstances& instances);

// A command gets the same `context` as a process of this agent. Pre: `instances` outlives
// `systemd`.
void carry_out(SdbusSystemd& systemd, UnitInstances& instances, const WorkloadContext& context,
               const UnitOrder& order);

}  // namespace muster::agent
