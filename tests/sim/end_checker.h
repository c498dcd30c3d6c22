// Has every process that muster ends a cause that justifies it?
//
// It judges by what the masters have agreed on and by what the world did, not by what the agent
// says. An instance with a lease may also not be replaced while that lease is good.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "host.h"

namespace muster::sim {

class EndChecker {
 public:
  // A coordinator sends this. `asked`: when the heartbeat was sent, from which a lease counts.
  void on_answer(const rpc::HeartbeatAck& ack, Instant asked, Instant now);
  // The state of any master, with its clocks now. Returns what is wrong with the changes since the
  // newest one before.
  [[nodiscard]] std::vector<std::string> on_state(const ClusterState& state,
                                                  const WallAnchor& clock);
  // Empty: the end of this process is justified.
  [[nodiscard]] std::string judge(const Host& host, const Process& process, Instant now) const;

 private:
  [[nodiscard]] bool has_cause_in_lease(const Host& host, const Process& process,
                                        const Placement& copy, const WorkloadSpec& spec,
                                        Instant now) const;

  ClusterState state_;
  std::map<InstanceId, std::map<Instant, Instant>> granted_;  // when -> when it was asked for
  std::map<InstanceId, Instant> unwanted_;  // when the masters last agreed on its end, or its loss
};

}  // namespace muster::sim
