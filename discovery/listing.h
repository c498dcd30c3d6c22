// Which services are there by the masters' state, and how are their endpoints?
//
// Core, of the coordinator. Goes from one state to the next at the cost of what has changed.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"
#include "base/model/service.h"

namespace muster::discovery {

class Listing {
 public:
  void follow(const ClusterState& state);
  [[nodiscard]] const Services& services() const { return services_; }

 private:
  void follow_node(const NodeRecord* was, const NodeRecord* is);
  void follow_workload(const WorkloadSpec* was, const WorkloadSpec* is);
  void follow_external(const std::string& workload, const ClusterState& state);
  void follow_copy(InstanceId instance, const ClusterState& state);
  void restate(const std::string& service, const ClusterState& state);
  void put(const std::string& service, EndpointId id, Endpoint endpoint);
  void erase(std::string_view service, EndpointId id);

  ClusterState state_;  // its nodes, workloads, placements, checks
  std::map<std::string, std::set<std::string>> workloads_;  // by service
  Services services_;
};

}  // namespace muster::discovery
