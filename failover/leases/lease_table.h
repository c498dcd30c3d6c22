// Which instance has each workload's lease, and may another one have it?
//
// Core; owned by the coordinator, control thread, for one term. It is all that keeps two exclusive
// instances, or two active ones, apart: no plan has to. It counts from when a heartbeat arrived,
// the holder from before it was sent (failover/leases/lease.h). Nothing of it is replicated: a new
// coordinator takes every lease for just granted, to an instance that it does not know yet.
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

struct Asker {
  NodeName node;
  std::string boot;  // of its agent: another one, or a clone of the machine, has not its leases
  bool operator==(const Asker&) const = default;
};

class LeaseTable {
 public:
  // `state`: with all that earlier coordinators had agreed on.
  LeaseTable(const ClusterState& state, Instant now);

  // Pre: a quorum has confirmed this coordinator since the heartbeat was `received`.
  [[nodiscard]] rpc::LeaseAnswer answer(const ClusterState& state, const Asker& asker,
                                        const rpc::LeaseAsk& ask, Instant received, Instant now);
  // Its newest heartbeat has these: what else it had is free. False: it had nothing else.
  bool keep_only(const Asker& asker, const std::vector<rpc::LeaseAsk>& asks);

  // As FailsafeGate::follow().
  void follow(const Placement* was, const Placement* is) { failsafe_.follow(was, is); }

  // After a restore, the nodes that may have a lease have registered by then, or their extensions
  // are over. A lease whose holder is unknown is free one lease later.
  [[nodiscard]] Instant reports_by() const { return reports_by_; }
  void on_registered(const NodeName& node, Instant now);

  // Until when the lease that this instance wants is another's, or nobody knows whose; the past:
  // free.
  [[nodiscard]] Instant free_at(const Placement& copy) const;
  // Until when this instance may have it. For so long it must stay on record, or the next
  // coordinator would not wait for it.
  [[nodiscard]] Instant held_until(const Placement& copy) const;
  // Until when the leases of this node need no renewal, because its agent restarts.
  [[nodiscard]] Instant extended_until(const NodeName& node) const;

 private:
  struct Extension {
    std::string boot;  // of the agent that has announced its restart
    Instant until{};
  };
  struct Grant {
    InstanceId instance = 0;  // 0: not known
    Asker holder{};           // without `instance`: the agent that was on record for the holder
    Instant until{};
    std::set<IpAddress> addresses{};  // that its holders may have
    Instant any_address_until{};      // so long it is not known which one an instance has
    bool extended = false;
    bool unproven = false;  // as in rpc::LeaseAnswer
  };
  // Another workload whose instance may still have this address; empty: none.
  [[nodiscard]] std::string other_with(const IpAddress& ip, const std::string& workload,
                                       Instant now) const;
  // For an instance that does not have the lease now; empty: only the gate may still refuse it.
  [[nodiscard]] std::string why_not_taken(const ClusterState& state, const Placement& copy,
                                          const Asker& asker, const rpc::LeaseAsk& ask,
                                          Instant now);

  FailsafeGate failsafe_;
  Instant reports_by_{};
  std::set<NodeName> unreported_;  // that it waits for
  std::map<NodeName, Extension> extensions_;
  std::map<std::string, Grant> grants_;                              // by workload
  std::map<NodeName, std::map<InstanceId, std::string>> workloads_;  // that each node was granted
};

}  // namespace muster::failover
