// Implements `withoutQuorum: takeover`: while no coordinator is reachable, the instances of a
// workload decide among themselves which one holds the floating IP, as VRRP routers do.
//
// A core; owned by an Instance. The holder renews its own lease if no coordinator does, and always
// sends advertisements to the other instances. An instance that receives no advertisement for the
// length of a lease takes over, after duplicate address detection. If two holders receive each
// other's advertisements, the one with a coordinator's lease stays, or else the one with the lower
// instance ID.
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
    bool ready = false;     // the instance could serve
    bool chosen = false;    // the coordinator has chosen it as the active instance
    Instant alone_since{};  // since when its agent has had no coordinator; kNever if registered
  };
  // Renews the lease if that is up to this instance. Returns the advertisements that are due.
  [[nodiscard]] std::vector<SendLeaseMessage> step(const Situation& situation,
                                                   const std::vector<rpc::LeasePeer>& peers,
                                                   WorkloadLease& lease, Instant now);
  // Call this after each step(). `has` is true while the instance has the address, or its onAcquire
  // hook is running. Returns true if the instance has just given up an address that it had without
  // a coordinator's lease.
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
  Instant advertised_ = Instant::min();  // when another instance last advertised
  Instant renewed_ = Instant::min();
  Instant due_ = kNever;
  bool has_alone_ = false;  // has the address without a coordinator's lease
  Instant advertise_at_ = kNever;
};

}  // namespace muster::failover
