// Finds the periods in which no instance of a workload served.
//
// A core; one for each term of a coordinator. It goes from one state to the next at the cost of
// what has changed. Agents report when each instance served, also afterwards for a time without a
// quorum. An outage is the time that none of those periods covers.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

class OutageFinder {
 public:
  struct Evidence {
    WallTime now{};
    std::function<WallTime(const NodeName&)> silent_since;  // its last sign of life
    std::function<WallTime(const NodeName&)> absent_since;  // the last before its present session
    // If it fell silent while there was no coordinator: since when there was none. Else the
    // maximum.
    std::function<WallTime(const NodeName&)> unattended_since;
    std::function<WallTime::duration(const NodeName&)> clock_ahead;  // 0: not known
    // When its node's previous agent saw that without a coordinator. Else the maximum.
    std::function<WallTime(const Placement&)> stopped_serving;
  };

  // `applied`: what the masters have. `next`: that with the coordinator's next commands.
  [[nodiscard]] std::vector<CommandBody> take_changes(const ClusterState& applied,
                                                      const ClusterState& next,
                                                      const Evidence& evidence);
  [[nodiscard]] bool has_more() const { return !pending_.empty(); }
  void on_batch_failed() { before_.reset(); }

 private:
  class Timeline;
  struct Period {  // in which an instance served
    WallTime from{};
    WallTime until = WallTime::max();
    std::string ended_by{};
  };
  struct Pending {
    WallTime from = WallTime::max();  // an outage may have begun then
    std::vector<Period> former{};     // of records that were replaced or removed
  };

  void follow(const ClusterState& state, const Evidence& evidence);
  void follow_instance(const ClusterState& state, const Placement* was, const Placement* is,
                       const Evidence& evidence);
  [[nodiscard]] std::vector<Outage> outages_of(const ClusterState& state,
                                               const WorkloadRecord& record, Pending pending,
                                               const Evidence& evidence);

  std::optional<ClusterState> before_;  // its nodes, workloads and placements
  std::map<std::string, Pending> pending_;
  // By workload: instances that are no longer on record have served until then.
  std::map<std::string, WallTime> covered_until_;
};

}  // namespace muster::agent
