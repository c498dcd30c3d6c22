// How do UnitOrders become messages to systemd, and its messages what UnitInstances hears?
//
// Driver (libsystemd's sd-bus). Functions on a connection, on its thread; nothing here waits.
#pragma once

#include "agent/runtime/workloads/posix_surroundings.h"
#include "agent/runtime/workloads/unit_instances.h"
#include "base/io/sdbus_systemd.h"

namespace muster::agent {

// To be called when the connection is made. Pre: `copies` outlives `systemd`.
void hear_of_units(SdbusSystemd& systemd, UnitInstances& copies);

// Pre: likewise. What a command finds around it is that of a process of this agent's.
void carry_out(SdbusSystemd& systemd, UnitInstances& copies, const Surroundings& around,
               const UnitOrder& order);

}  // namespace muster::agent
