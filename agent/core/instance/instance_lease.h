// The lease of one instance, with everything that keeps it up or hangs on it: failsafe mode, the
// takeover of its address, and the hooks for that address.
//
// A core; owned by Instance, which says what it needs and pauses or ends its processes.
#pragma once

#include <optional>
#include <string>

#include "agent/core/instance/address_hooks.h"
#include "agent/core/instance_effects.h"
#include "failover/leases/address_takeover.h"
#include "failover/leases/failsafe.h"
#include "failover/leases/release_notice.h"
#include "failover/leases/workload_lease.h"

namespace muster::agent {

class InstanceLease {
 public:
  // Pre: the references outlive it, and lease_of() the spec is not 0.
  InstanceLease(InstanceContext& context, const rpc::Assignment& assignment, InstanceStatus& status,
                AddressHooks::Environment environment);

  // Its instance was active, or ran as an exclusive one, under an earlier agent.
  void adopt(const std::optional<failover::ResumedGuard>& guard);
  void owe_release() { hooks_.adopt(); }  // it had its addresses before this node restarted
  void cancel_late_release() { hooks_.cancel_late_release(); }
  void on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void on_assignment(const rpc::Assignment& assignment);  // from a coordinator
  void on(const gossip::LeaseMessage& message, bool promoted, Instant now);
  [[nodiscard]] bool on(const HookEnded& event, Instant now) { return hooks_.on(event, now); }

  // Renews the lease without the coordinator, where that is allowed and due. `serves`: the process
  // runs, and is not being ended.
  void keep_up(bool serves, Instant now);
  // As WorkloadLease::align(). `promoted`: it is the active one, or may be.
  void align(failover::WorkloadLease::Needs needs, bool promoted, Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] failover::WorkloadLease& term() { return lease_; }
  [[nodiscard]] const failover::WorkloadLease& term() const { return lease_; }
  [[nodiscard]] bool shall_be_active() const {
    return takeover_ ? takeover_->shall_be_active(assignment_.active) : assignment_.active;
  }
  [[nodiscard]] std::optional<AddressChanged> address() const;  // as WorkloadLease's
  [[nodiscard]] bool runs_hook() const { return hooks_.running(); }
  [[nodiscard]] bool is_releasing() const { return hooks_.releasing() || hooks_.is_late(); }

 private:
  void tell(std::vector<TellPeer> messages);
  void announce_release(Instant now);
  void report(bool promoted, Instant now);

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  InstanceStatus& status_;
  failover::WorkloadLease lease_;
  failover::Failsafe failsafe_;
  std::optional<failover::AddressTakeover> takeover_;
  AddressHooks hooks_;
  failover::ReleaseNotice notice_{assignment_.instance};
};

}  // namespace muster::agent
