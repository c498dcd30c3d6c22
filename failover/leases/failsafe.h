// Failsafe mode: the active instance stays active without a coordinator, as long as all other
// instances of its workload promise not to take over.
//
// A core; owned by an Instance, which may be the active instance or a standby at different times. A
// promise is timed like a lease (failover/leases/lease.h). It extends a lease that has not expired,
// or ends a pause. failover/leases/failsafe_gate.h is the coordinator's part, and
// docs/reference/leases.md has the proof.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/model/gossip.h"
#include "base/model/rpc.h"
#include "failover/leases/workload_lease.h"

namespace muster::failover {

struct SendLeaseMessage {  // one datagram; may be lost
  Address to;
  gossip::LeaseMessage message;
};

class Failsafe {
 public:
  // `agent_started` is when this agent started. An earlier agent may have given promises until
  // then.
  Failsafe(InstanceId instance, Duration lease, Instant agent_started);

  // Only for an assignment from a coordinator, not for one that was stored on disk.
  void on_assignment(const rpc::Assignment& assignment);

  // --- as a standby ---
  [[nodiscard]] std::optional<SendLeaseMessage> promise(const gossip::LeaseMessage& request,
                                                        Instant now);
  [[nodiscard]] Instant promised_until() const { return promised_until_; }
  [[nodiscard]] std::uint64_t follows() const { return follows_; }  // as in InstanceStatus

  // --- as the active instance ---
  // Returns the requests that are due. `active` is true if the instance is active, and has not been
  // ordered to step down.
  [[nodiscard]] std::vector<SendLeaseMessage> request(bool active, const WorkloadLease& lease,
                                                      Instant now);
  void on_promise(const gossip::LeaseMessage& promise, WorkloadLease& lease, Instant now);
  // Returns the new InstanceStatus::newest_peer of a promoted instance. `before` is the value that
  // the instance last reported.
  [[nodiscard]] InstanceId newest_peer(InstanceId before, const WorkloadLease& lease) const;
  // The same for InstanceStatus::peer_list.
  [[nodiscard]] std::uint64_t peer_list(std::uint64_t before, const WorkloadLease& lease) const {
    return lease.rests_on_coordinator() ? peer_list_ : before;
  }
  [[nodiscard]] Instant deadline() const { return request_at_; }

 private:
  InstanceId instance_;
  LeaseTimes times_;
  // No promise is given before this time. A lease that the promises of an earlier agent kept alive
  // has expired by then.
  Instant quiet_until_;
  Instant promised_until_;
  std::uint64_t follows_ = 0;
  std::vector<rpc::LeasePeer> peers_;
  // The peers that get promises: those of the last assignment that named an active instance. A
  // restored cluster may not know that instance yet.
  std::vector<rpc::LeasePeer> promised_to_;
  std::uint64_t peer_list_ = 0;  // 0 if the masters do not expect promises to end a pause
  bool assigned_ = false;
  bool enabled_ = false;  // the masters know that this instance may use promises
  // by peer: the send time of the last request that it answered
  std::map<InstanceId, Instant> promises_;
  Instant requested_ = Instant::min();
  Instant request_at_ = kNever;
};

}  // namespace muster::failover
