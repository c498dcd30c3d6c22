// `withoutQuorum: takeover`: the instances of a workload keep its floating IP among themselves
// while they hear no coordinator, as VRRP routers do.
//
// A core; owned by an Instance. The holder renews its own lease if no coordinator does, and always
// advertises itself to the others. One that hears no advertisement for a lease takes over, after
// the check for a duplicate address. Of two holders that hear each other, the one with a
// coordinator's lease stays, or else the one with the lower number.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "base/model/rpc.h"
#include "failover/leases/failsafe.h"
#include "failover/leases/workload_lease.h"

namespace muster::failover {

class AddressTakeover {
 public:
  AddressTakeover(InstanceId instance, Duration lease) : instance_(instance), times_{lease} {}

  struct Situation {
    bool ready = false;     // it could serve
    bool chosen = false;    // by the coordinator, to be the active one
    Instant alone_since{};  // its agent has heard no coordinator; kNever: it is registered
  };
  // Renews the lease if that is up to this instance. Returns the advertisements that are due.
  [[nodiscard]] std::vector<TellPeer> step(const Situation& situation,
                                           const std::vector<rpc::LeasePeer>& peers,
                                           WorkloadLease& lease, Instant now);
  // After each step(). `has`: the address, or its onAcquire runs. True: it has just given up what
  // it had without a coordinator's lease.
  [[nodiscard]] bool has_given_up(bool has, const WorkloadLease& lease) {
    return std::exchange(has_alone_, has && !lease.rests_on_coordinator()) && !has;
  }
  void on_assignment() { claim_ = Claim::None; }  // the coordinator decides again
  void on_advertisement(const gossip::LeaseMessage& message, const WorkloadLease& lease,
                        Instant now);

  [[nodiscard]] bool shall_be_active(bool chosen) const {
    return claim_ == Claim::Taken || (chosen && claim_ != Claim::Yielded);
  }
  [[nodiscard]] Instant deadline() const { return std::min(due_, advertise_at_); }

 private:
  enum class Claim { None, Taken, Yielded };
  void renew(const Situation& situation, const std::vector<rpc::LeasePeer>& peers,
             WorkloadLease& lease, Instant now);

  InstanceId instance_;
  LeaseTimes times_;
  Claim claim_ = Claim::None;
  Instant advertised_ = Instant::min();  // by another instance
  Instant renewed_ = Instant::min();
  Instant due_ = kNever;
  bool has_alone_ = false;  // the address, without a coordinator's lease
  Instant advertise_at_ = kNever;
};

}  // namespace muster::failover
