// Checks that muster has a valid reason for every process that it stops.
//
// The checker uses the masters' committed state and the simulated events, not the agent's reports.
// It also checks that an instance is not replaced while its lease is valid. A CauseChecker judges
// the masters' decisions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "tests/sim/placement/cause_checker.h"
#include "tests/sim/world/host.h"

namespace muster::sim {

class EndChecker {
 public:
  // Called when a coordinator sends `ack`. `asked` is when the heartbeat was sent; a lease counts
  // from that time.
  void on_answer(const rpc::HeartbeatAck& ack, const Host& holder, Instant asked, Instant now);
  // Takes the state of any master and its coordinator's current clocks. Returns the violations
  // among the changes since the newest state that was passed before.
  [[nodiscard]] std::vector<std::string> on_state(const ClusterState& state,
                                                  const WallAnchor& clock);
  // Describes the violation, or returns an empty string if stopping this process is justified.
  [[nodiscard]] std::string judge(const Host& host, const Process& process, Instant now) const;

 private:
  [[nodiscard]] bool has_cause_in_lease(const Host& host, const Process& process,
                                        const Placement& placement, const WorkloadSpec& spec,
                                        Instant now) const;

  ClusterState state_;
  // For each instance: maps the time of each lease grant to the time of its request.
  std::map<InstanceId, std::map<Instant, Instant>> granted_;
  // When the masters last decided to stop the instance, or considered it lost.
  std::map<InstanceId, Instant> unwanted_;
  CauseChecker causes_;
};

}  // namespace muster::sim
