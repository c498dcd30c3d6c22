// Finds the periods in which a workload failed its clients although its agents reported instances
// as serving: most requests failed, or other nodes could not connect. OutageFinder records them.
//
// A core; owned by ClientObservations for one term.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "failover/traffic/reach_judge.h"
#include "failover/traffic/traffic_summary.h"

namespace muster::agent {

class ClientOutages {
 public:
  struct Evidence {
    WallAnchor clock;
    Instant watched_since;  // the start of the term
    const failover::TrafficSummaries& traffic;
    bool has_balancer;
    const failover::ReachJudge& reach;
    // See ClientObservations::serves_clients().
    std::function<bool(const WorkloadSpec&)> serves_clients;
  };

  void follow(const ClusterState& state, const Evidence& evidence);
  // Oldest first; only the last may be open. Empty once they are all on record.
  [[nodiscard]] const std::vector<Outage>& of(const std::string& workload) const;
  [[nodiscard]] const std::map<std::string, std::vector<Outage>>& all() const { return periods_; }
  // A time until which load balancers saw the workload serve; 0 if they know none.
  [[nodiscard]] WallTime served_until(const std::string& workload) const;
  // The workloads of which a period has begun or ended since the last call.
  [[nodiscard]] std::set<std::string> take_changed() { return std::exchange(changed_, {}); }
  [[nodiscard]] bool has_changed() const { return !changed_.empty(); }

 private:
  void resume(const ClusterState& state);
  void follow_successes(const Evidence& evidence);
  void open(const ClusterState& state, const std::string& workload, Outage period);

  bool has_resumed_ = false;
  std::map<std::string, std::vector<Outage>> periods_;
  std::map<std::string, WallTime> failed_at_;  // the last failed request of an open period
  std::map<std::string, WallTime> served_until_;
  std::set<std::string> changed_;
};

}  // namespace muster::agent
