// Failsafe mode: the active instance stays active without a coordinator, as long as all other
// instances of its workload promise not to take over.
//
// A core; owned by an Instance, which is both sides at different times. A promise counts like a
// lease (failover/leases/lease.h). It extends one that has not run out, or ends a pause.
// failover/leases/failsafe_gate.h is the coordinator's part; docs/reference/leases.md has the
// proof.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/model/gossip.h"
#include "base/model/rpc.h"
#include "failover/leases/workload_lease.h"

namespace muster::failover {

struct TellPeer {  // one datagram; may be lost
  Address to;
  gossip::LeaseMessage message;
};

class Failsafe {
 public:
  // `agent_started`: an earlier agent may have given promises until then.
  Failsafe(InstanceId instance, Duration lease, Instant agent_started);

  void on_assignment(const rpc::Assignment& assignment);  // from a coordinator, not a stored one

  // --- as a standby ---
  [[nodiscard]] std::optional<TellPeer> promise(const gossip::LeaseMessage& request, Instant now);
  [[nodiscard]] Instant promised_until() const { return promised_until_; }
  [[nodiscard]] std::uint64_t follows() const { return follows_; }  // as in InstanceStatus

  // --- as the active instance ---
  // The requests that are due. `active`: it is, and has not been told to step down.
  [[nodiscard]] std::vector<TellPeer> request(bool active, const WorkloadLease& lease, Instant now);
  void on_promise(const gossip::LeaseMessage& promise, WorkloadLease& lease, Instant now);
  // InstanceStatus::newest_peer of an instance that is promoted, and has said `before`.
  [[nodiscard]] InstanceId newest_peer(InstanceId before, const WorkloadLease& lease) const;
  // InstanceStatus::peer_list likewise.
  [[nodiscard]] std::uint64_t peer_list(std::uint64_t before, const WorkloadLease& lease) const {
    return lease.rests_on_coordinator() ? peer_list_ : before;
  }
  [[nodiscard]] Instant deadline() const { return request_at_; }

 private:
  InstanceId instance_;
  LeaseTimes times_;
  Instant quiet_until_;  // it promises nothing before: that ends what an earlier agent kept up
  Instant promised_until_;
  std::uint64_t follows_ = 0;
  std::vector<rpc::LeasePeer> peers_;
  std::uint64_t peer_list_ = 0;  // 0: the masters do not expect it back from a pause
  bool assigned_ = false;
  bool enabled_ = false;                    // the masters know that it may use promises
  std::map<InstanceId, Instant> promises_;  // by peer: when the request was sent that it answered
  Instant requested_ = Instant::min();
  Instant request_at_ = kNever;
};

}  // namespace muster::failover
