// Finds the secrets that routes name as their certificates, for the load balancers.
//
// Core; owned by the coordinator. Each update costs only as much as has changed in the state.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/model/cluster_state.h"

namespace muster::failover {

class RouteCertificatePins {
 public:
  bool follow(const ClusterState& state);  // returns true if pins() has changed
  // The newest version of each secret; version 0 if the secret does not exist.
  [[nodiscard]] const Pins& pins() const { return pins_; }

 private:
  CowMap<std::string, WorkloadRecord> workloads_;
  CowMap<std::string, SecretRecord> secrets_;
  std::map<std::string, std::size_t> users_;  // how many workloads name each secret
  Pins pins_;
};

}  // namespace muster::failover
