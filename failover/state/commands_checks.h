// Stores and erases checks, including those of registered services.
//
// Core; internal to failover/state.
#pragma once

#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "failover/state/applying.h"

namespace muster::failover {

// Validates nothing, and adds no event.
void store_check(Applying& applying, const CheckSpec& spec);
// Pre: the check exists.
void erase_check(ClusterState& state, const std::string& name);

// These two are in commands_registrations.cpp.

// Validates and stores a check with CheckSpec::registered. Returns the response to the command.
Result<std::string> register_check(Applying& applying, const CheckSpec& spec);
// Erases all services and checks that are registered at the node.
void erase_registrations_of(ClusterState& state, const NodeName& node);

}  // namespace muster::failover
