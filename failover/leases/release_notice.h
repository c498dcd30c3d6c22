// Tells the other instances of a workload that this one has given a floating IP up without the
// coordinator's lease. Its hooks may have changed a cloud provider's route, so the holder runs
// onAcquire again.
//
// A core; owned by InstanceLease, which is both sides at different times.
#pragma once

#include <map>
#include <vector>

#include "base/model/rpc.h"
#include "failover/leases/failsafe.h"

namespace muster::failover {

class ReleaseNotice {
 public:
  explicit ReleaseNotice(InstanceId instance) : instance_(instance) {}

  void begin(Instant now) { gave_up_ = tell_at_ = repeats_from_ = now; }
  void cancel() { tell_at_ = kNever; }  // it has the address again
  // The datagrams that are due. They are repeated for some seconds, and for as long as the
  // agent is `alone`, because its network may be down.
  [[nodiscard]] std::vector<TellPeer> step(const std::vector<rpc::LeasePeer>& peers, bool alone,
                                           Instant now);
  [[nodiscard]] Instant deadline() const { return tell_at_; }

  // True: another instance's notice is no repetition.
  [[nodiscard]] bool is_news(const gossip::LeaseMessage& message);

 private:
  InstanceId instance_;
  Instant gave_up_{};
  Instant repeats_from_{};
  Instant tell_at_ = kNever;
  std::map<InstanceId, std::int64_t> heard_;  // LeaseMessage::sent_at_ns, by sender
};

}  // namespace muster::failover
