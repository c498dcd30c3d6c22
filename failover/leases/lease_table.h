// Records which instance holds each workload's lease, and decides whether another instance may take
// it.
//
// Core; owned by the coordinator for one term; control thread. This table alone keeps two exclusive
// instances, or two active ones, from acting at once; safety does not depend on the planner. The
// table times a lease from the heartbeat's arrival. The holder times it from before the heartbeat
// was sent (failover/leases/lease.h). The table is not replicated: a new coordinator assumes that
// every lease was just granted, to an instance that it does not know yet.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ip_address.h"
#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "base/time.h"
#include "failover/leases/failsafe_gate.h"

namespace muster::failover {

struct Requester {
  NodeName node;
  // Identifies the agent process. A restarted agent, or a clone of the machine, does not own the
  // same leases.
  std::string boot;
  bool operator==(const Requester&) const = default;
};

class LeaseTable {
 public:
  // `state` must include everything that earlier coordinators have committed.
  LeaseTable(const ClusterState& state, Instant now);

  // Pre: a quorum has confirmed this coordinator since the heartbeat was `received`.
  [[nodiscard]] rpc::LeaseAnswer answer(const ClusterState& state, const Requester& requester,
                                        const rpc::LeaseRequest& ask, Instant received,
                                        Instant now);
  // `asks` are the requests in the agent's newest heartbeat. Releases the agent's other leases, and
  // returns false if it had none.
  bool keep_only(const Requester& requester, const std::vector<rpc::LeaseRequest>& asks);

  // See FailsafeGate::follow().
  void follow(const Placement* was, const Placement* is) { failsafe_.follow(was, is); }

  // After a restore, the time by which all nodes that may hold the workload's lease have
  // registered, or their lease extensions (see extended_until()) have expired. A lease whose holder
  // is unknown becomes free one lease period later. For replicas that share a floating IP, the
  // result is zero once all those nodes have registered.
  [[nodiscard]] Instant reports_by(const ClusterState& state, const WorkloadSpec& spec) const;
  void on_registered(const NodeName& node, Instant now);

  // The time until which the lease that this instance wants belongs to another or an unknown
  // instance. It is in the past if the lease is free.
  [[nodiscard]] Instant free_at(const Placement& placement) const;
  // The time until which this instance may hold the lease. Its record must stay in the state until
  // then, or the next coordinator would not wait for it.
  [[nodiscard]] Instant held_until(const Placement& placement) const;
  // The time until which this node's leases need no renewal, because its agent is restarting.
  [[nodiscard]] Instant extended_until(const NodeName& node) const;

 private:
  struct Extension {
    std::string boot;  // of the agent that has announced its restart
    Instant until{};
  };
  struct Grant {
    InstanceId instance = 0;  // 0 if unknown
    Requester holder{};       // if `instance` is 0, the agent that the state had for the holder
    Instant until{};
    std::set<IpAddress> addresses{};  // the floating IPs that the lease's holders may have
    Instant any_address_until{};      // until then, an instance may have any address
    bool extended = false;
    bool unproven = false;  // as in rpc::LeaseAnswer
  };
  // Returns another workload whose instance may still have this address; empty if there is none.
  [[nodiscard]] std::string other_with(const IpAddress& ip, const std::string& workload,
                                       Instant now) const;
  // Returns why an instance that does not hold the lease may not take it. If the result is empty,
  // only the FailsafeGate may still refuse.
  [[nodiscard]] std::string why_not_taken(const ClusterState& state, const Placement& placement,
                                          const Requester& requester, const rpc::LeaseRequest& ask,
                                          Instant now);

  FailsafeGate failsafe_;
  std::set<NodeName> registered_;
  std::map<NodeName, Instant> reports_by_;  // for the nodes that were alive, after a restore
  std::map<NodeName, Extension> extensions_;
  std::map<std::string, Grant> grants_;  // by workload
  // the leases granted to each node
  std::map<NodeName, std::map<InstanceId, std::string>> workloads_;
};

}  // namespace muster::failover
