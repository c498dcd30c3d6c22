// Checks that muster has a valid reason for every process that it stops.
//
// The checker uses the masters' committed state and the simulated events, not the agent's reports.
// It also checks that an instance is not replaced while its lease is valid, and that the masters
// stop an instance that has served only as the order of actions in docs/dev/design.md allows.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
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
  [[nodiscard]] bool may_stop(const ClusterState& state, const Placement& placement) const;
  void check_stops(const ClusterState& state, std::vector<std::string>& wrong);
  [[nodiscard]] bool has_cause_in_lease(const Host& host, const Process& process,
                                        const Placement& placement, const WorkloadSpec& spec,
                                        Instant now) const;

  ClusterState state_;
  // For each instance: maps the time of each lease grant to the time of its request.
  std::map<InstanceId, std::map<Instant, Instant>> granted_;
  // When the masters last decided to stop the instance, or considered it lost.
  std::map<InstanceId, Instant> unwanted_;
  // For each workload: the instances below this ID were placed before it was last scaled down.
  std::map<std::string, InstanceId> scaled_down_below_;
  // Instances whose node was drained. A stop may be committed just after the drain is cancelled.
  std::set<InstanceId> drained_;
};

}  // namespace muster::sim
