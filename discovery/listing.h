// Derives the services and the states of their endpoints from the cluster state.
//
// Core; runs in the coordinator. The cost of an update is proportional to what has changed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"
#include "base/model/service.h"

namespace muster::discovery {

class Listing {
 public:
  void follow(const ClusterState& state);
  [[nodiscard]] const Services& services() const { return services_; }
  [[nodiscard]] const ListedNodes& nodes() const { return nodes_; }
  // The nodes whose registered services or checks have changed since the last call.
  [[nodiscard]] std::set<NodeName> take_registering() { return std::exchange(registering_, {}); }

 private:
  void follow_node(const NodeRecord* was, const NodeRecord* is);
  void follow_workload(const WorkloadSpec* was, const WorkloadSpec* is);
  void follow_external(const std::string& workload, const ClusterState& state);
  void follow_instance(InstanceId instance, const ClusterState& state);
  // Updates the registered services of a node, and its entry in nodes(). Adds the services and
  // instances that must be examined again to `services` and `instances`. `owners` has the IDs of
  // the changed services; the ID "" means that all may have changed.
  void follow_registered(const NodeName& node, const std::set<std::string>& owners,
                         const ClusterState& state, std::set<std::string>& services,
                         std::set<InstanceId>& instances);
  // True if a check that is registered for the node itself, and not for a service, is critical.
  [[nodiscard]] bool is_critical(const NodeName& node) const;
  void update_terms(const std::string& service, const ClusterState& state);
  void put(const std::string& service, EndpointId id, Endpoint endpoint);
  void erase(std::string_view service, EndpointId id);

  ClusterState state_;  // only nodes, workloads, placements, checks and registrations
  std::map<std::string, std::set<std::string>> workloads_;  // by service
  Services services_;
  ListedNodes nodes_;
  std::set<NodeName> registering_;
};

}  // namespace muster::discovery
