// Decides whether an instance may take a free lease, although an earlier holder may still be active
// in failsafe mode.
//
// A core; owned by LeaseTable. The earlier holder needs the promises of all instances on its list
// (failover/leases/promisers.h). So one of those instances must stop promising, and its last
// promise must expire. A successor that is on the list ensures this itself, by withholding its own
// promise.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "base/time.h"

namespace muster::failover {

class FailsafeGate {
 public:
  struct Verdict {
    std::string refusal{};  // the reason as a message; empty if the instance may take the lease
    bool unproven = false;  // as in rpc::LeaseAnswer
  };
  [[nodiscard]] Verdict check(const ClusterState& state, const Placement& successor,
                              const rpc::LeaseRequest& ask, Instant now);
  // Call this for each change of a placement. `was` is null for a new placement, and `is` for a
  // deleted one.
  void follow(const Placement* was, const Placement* is);

 private:
  [[nodiscard]] const Placement* other_holder(const ClusterState& state, const WorkloadSpec& spec,
                                              bool (&may_hold)(const Placement&)) const;

  using SinceByToken = std::map<std::uint64_t, Instant>;  // keyed by a holder's fencing token
  SinceByToken withheld_;     // since when a promise to the holder is known to be withheld
  SinceByToken unconfirmed_;  // since when the order to stop has not been confirmed
  std::map<std::string, std::set<InstanceId>> holders_;  // by each address in Promisers::addresses
};

}  // namespace muster::failover
