// Finds the secrets that routes name as their certificates, for the load balancers.
//
// A core, of the coordinator. It goes from one state to the next at the cost of what has changed.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/model/cluster_state.h"

namespace muster::failover {

class RouteCertificatePins {
 public:
  bool follow(const ClusterState& state);  // true: pins() has changed
  // The newest version of each; version 0: there is no such secret.
  [[nodiscard]] const Pins& pins() const { return pins_; }

 private:
  CowMap<std::string, WorkloadRecord> workloads_;
  CowMap<std::string, SecretRecord> secrets_;
  std::map<std::string, std::size_t> users_;  // how many workloads name each
  Pins pins_;
};

}  // namespace muster::failover
