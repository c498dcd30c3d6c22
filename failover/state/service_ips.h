// Allocates service IPs, as numbers within services.range.
//
// Core; called by apply(). Clients such as nginx resolve a name once and keep the address, so an
// address should never pass to another service. A service gets, in order of preference: its current
// address, its previous address, an address that was never used, or the address that was freed
// longest ago.
#pragma once

#include <string>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Gives `record` the address that `next` asks for, or none, and frees the one that it no longer
// needs. Pre: index_workloads() at the start of this command; `record` still has its previous spec.
void assign_service_ip(ClusterState& state, WorkloadRecord& record, const WorkloadSpec& next);
// `record` is about to be removed. Pre: index_workloads().
void release_service_ip(ClusterState& state, const WorkloadRecord& record);

}  // namespace muster::failover
