// Finds the periods in which a workload failed its clients.
//
// A core; one for each term of a coordinator. Its cost is proportional to the changes between two
// states. Agents report the periods in which each instance served, including past periods without a
// quorum. An outage is a time that none of those periods covers, or that ClientOutages has found.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/coordinator/client_outages.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

class OutageFinder {
 public:
  struct Evidence {
    WallTime now{};
    std::function<WallTime(const NodeName&)> silent_since;  // the node's last sign of life
    // The node's last sign of life before its current session.
    std::function<WallTime(const NodeName&)> absent_since;
    // If the node fell silent while there was no coordinator, the start of that time without a
    // coordinator. Otherwise WallTime::max().
    std::function<WallTime(const NodeName&)> unattended_since;
    std::function<WallTime::duration(const NodeName&)> clock_ahead;  // 0 if unknown
    // When the instance stopped serving, if the node's previous agent saw that while there was no
    // coordinator. Otherwise WallTime::max().
    std::function<WallTime(const Placement&)> stopped_serving;
    std::string cluster{};  // its name, which is a label of its alerts
  };

  // `applied` is the replicated state. `next` also includes the coordinator's next commands.
  [[nodiscard]] std::vector<CommandBody> take_changes(const ClusterState& applied,
                                                      const ClusterState& next,
                                                      ClientOutages& clients,
                                                      const Evidence& evidence);
  [[nodiscard]] bool has_more() const { return !pending_.empty(); }
  void on_batch_failed() { before_.reset(); }

 private:
  class Timeline;
  struct Period {  // a period in which an instance served
    WallTime from{};
    WallTime until = WallTime::max();
    std::string ended_by{};
    OutageReason reason = OutageReason::Failure;  // of the outage that its end begins
  };
  struct Pending {
    WallTime from = WallTime::max();  // the earliest time at which an outage may have begun
    std::vector<Period> former{};     // from instance records that were replaced or removed
  };

  static void exclude(std::vector<Period>& periods, const Outage& outage);
  void follow(const ClusterState& state, const Evidence& evidence);
  void follow_instance(const ClusterState& state, const Placement* was, const Placement* is,
                       const Evidence& evidence);
  [[nodiscard]] std::vector<Outage> outages_of(const ClusterState& state,
                                               const WorkloadRecord& record, Pending pending,
                                               const ClientOutages& clients,
                                               const Evidence& evidence);

  std::optional<ClusterState> before_;  // the previous state: only nodes, workloads and placements
  std::map<std::string, Pending> pending_;
  // For each workload, a time until which it served although the state does not show that: by
  // instances that are gone, or while its probes failed.
  std::map<std::string, WallTime> covered_until_;
};

}  // namespace muster::agent
