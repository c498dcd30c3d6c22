// May an instance take a free lease, although an earlier holder may be active in failsafe mode?
//
// A core; owned by LeaseTable. That holder needs the promises of all instances that it knows
// (failover/leases/failsafe.h). So one of those has to stop promising, and its last promise has to
// run out. An instance that the holder knows sees to that itself.
#pragma once

#include <map>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "base/time.h"

namespace muster::failover {

class FailsafeGate {
 public:
  // Empty: it may. Else the reason, for people.
  [[nodiscard]] std::string why_not(const ClusterState& state, const Placement& successor,
                                    const rpc::LeaseAsk& ask, Instant now);

 private:
  // By the fencing token of a holder: since when one of its promises is known to be withheld.
  std::map<std::uint64_t, Instant> withheld_;
};

}  // namespace muster::failover
