// May an instance take a free lease, although an earlier holder may be active in failsafe mode?
//
// A core; owned by LeaseTable. That holder needs the promises of all instances on its list
// (failover/leases/promisers.h). So one of those has to stop promising, and its last promise has to
// run out. An instance on the list sees to that itself.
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
    std::string refusal{};  // for people; empty: it may
    bool unproven = false;  // as in rpc::LeaseAnswer
  };
  [[nodiscard]] Verdict check(const ClusterState& state, const Placement& successor,
                              const rpc::LeaseAsk& ask, Instant now);
  // For each change of a placement. Null: it did not exist, or does not any more.
  void follow(const Placement* was, const Placement* is);

 private:
  [[nodiscard]] bool is_address_in_doubt(const ClusterState& state, const Placement& successor,
                                         const WorkloadSpec& spec) const;

  using SinceByToken = std::map<std::uint64_t, Instant>;  // the fencing token of a holder
  SinceByToken withheld_;     // one of its promises is known to be withheld
  SinceByToken unconfirmed_;  // its node has not confirmed that it is to stop
  std::map<std::string, std::set<InstanceId>> holders_;  // by each of Promisers::addresses
};

}  // namespace muster::failover
