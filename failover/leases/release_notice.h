// Notifies the other instances of a workload that this instance has given up a floating IP that it
// had without the coordinator's lease. Its hooks may have changed a cloud provider's route, so the
// current holder runs onAcquire again.
//
// A core; owned by InstanceLease, which may be the sender or a receiver at different times.
#pragma once

#include <map>
#include <vector>

#include "base/model/rpc.h"
#include "failover/leases/failsafe.h"

namespace muster::failover {

class ReleaseNotice {
 public:
  explicit ReleaseNotice(InstanceId instance) : instance_(instance) {}

  void begin(Instant now) { gave_up_ = send_at_ = repeats_from_ = now; }
  void cancel() { send_at_ = kNever; }  // the instance has the address again
  // Returns the datagrams that are due. They are repeated for a few seconds, and for as long as the
  // agent is `alone` (without a coordinator), because its network may be down.
  [[nodiscard]] std::vector<SendLeaseMessage> step(const std::vector<rpc::LeasePeer>& peers,
                                                   bool alone, Instant now);
  [[nodiscard]] Instant deadline() const { return send_at_; }

  // True if this notice from another instance is not a repetition.
  [[nodiscard]] bool is_new_notice(const gossip::LeaseMessage& message);

 private:
  InstanceId instance_;
  Instant gave_up_{};
  Instant repeats_from_{};
  Instant send_at_ = kNever;
  std::map<InstanceId, std::int64_t> heard_;  // LeaseMessage::sent_at_ns, by sender
};

}  // namespace muster::failover
