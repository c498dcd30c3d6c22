// Manages the lease of one instance, and everything that extends the lease or depends on it:
// failsafe mode, the takeover of the floating IP, and the hooks that acquire and release it all.
//
// A core; owned by Instance, which states what it needs, and pauses or stops its own processes.
#pragma once

#include <optional>
#include <string>

#include "agent/core/instance/address_hooks.h"
#include "agent/core/instance/final_demote.h"
#include "agent/core/instance_effects.h"
#include "failover/leases/address_takeover.h"
#include "failover/leases/failsafe.h"
#include "failover/leases/release_notice.h"
#include "failover/leases/workload_lease.h"

namespace muster::agent {

class InstanceLease {
 public:
  // Pre: the references outlive this object, and lease_of() the spec is not 0.
  InstanceLease(InstanceContext& context, const rpc::Assignment& assignment, InstanceStatus& status,
                const AddressHooks::Environment& environment);

  // Call if the instance was active, or ran as an exclusive instance, under an earlier agent.
  void adopt(const std::optional<failover::ResumedGuard>& guard);
  // Call if the instance had its floating IPs before this node restarted.
  void owe_release() { hooks_.adopt(); }
  void cancel_late_release() { hooks_.cancel_late_release(); }
  [[nodiscard]] FinalDemote& final_demote() { return demote_; }
  [[nodiscard]] const FinalDemote& final_demote() const { return demote_; }
  [[nodiscard]] bool owes_on_release() const { return hooks_.owes_release(); }
  void on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void on_assignment(const rpc::Assignment& assignment);  // from a coordinator
  void on(const gossip::LeaseMessage& message, bool promoted, Instant now);
  [[nodiscard]] bool on(const HookEnded& event, Instant now) {
    return hooks_.on(event, now) || demote_.on(event, now);
  }

  // Renews the lease without the coordinator, if that is allowed and due. `serves` is true if the
  // process runs and is not being stopped.
  void renew_locally(bool serves, Instant now);
  // Whether the instance goes on without a coordinator, because nothing could succeed it.
  [[nodiscard]] bool is_unfenced() const { return assignment_.fencing.is_off() && has_held_; }
  // Reports Assignment::fencing as followed once that is true. Pre: the assignment is stored.
  void confirm_fencing(Instant now);
  // See WorkloadLease::align(). `promoted` is true if the instance is active, or may be.
  void align(failover::WorkloadLease::Needs needs, bool promoted, Instant now);
  [[nodiscard]] Instant deadline() const;

  // Freezes the processes of a paused instance at the next align(). When the lease is back, they
  // stay frozen until the instance has its address again, but no longer than `thaw_by`.
  void freeze(Instant thaw_by) { thaw_by_ = thaw_by; }
  [[nodiscard]] bool may_thaw(Instant now) const;  // false if the processes are not frozen
  void thaw() { thaw_by_ = kNever; }
  void end_pause();  // ends the pause for good: the processes will not resume
  [[nodiscard]] bool is_paused() const { return is_frozen() || lease_.paused(); }

  [[nodiscard]] failover::WorkloadLease& term() { return lease_; }
  [[nodiscard]] const failover::WorkloadLease& term() const { return lease_; }
  [[nodiscard]] bool shall_be_active() const {
    return takeover_ ? takeover_->shall_be_active(assignment_.active) : assignment_.active;
  }
  [[nodiscard]] std::optional<AddressChanged> address() const;  // see WorkloadLease::address()
  [[nodiscard]] bool runs_hook() const { return hooks_.running(); }
  [[nodiscard]] bool runs_any_hook() const {
    return hooks_.any() || demote_.runs();
  }  // also without the lease
  [[nodiscard]] bool is_releasing() const {
    return hooks_.releasing() || hooks_.is_late() || demote_.runs();
  }

 private:
  [[nodiscard]] bool is_frozen() const { return thaw_by_ != kNever; }
  [[nodiscard]] Instant renews_itself_at() const;
  void send(std::vector<SendLeaseMessage> messages);
  void announce_release(Instant now);
  void report(bool promoted, Instant now);

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  InstanceStatus& status_;
  failover::WorkloadLease lease_;
  failover::Failsafe failsafe_;
  std::optional<failover::AddressTakeover> takeover_;
  AddressHooks hooks_;
  FinalDemote demote_;
  failover::ReleaseNotice notice_{assignment_.instance};
  bool has_held_ = false;     // the lease, and no other instance has been given it since
  Instant thaw_by_ = kNever;  // set while the processes are frozen
};

}  // namespace muster::agent
