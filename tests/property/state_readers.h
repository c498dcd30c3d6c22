// Runs all code that reads the masters' state, as a coordinator does after each change.
//
// Test code. The readers keep their indexes from one state to the next, as they do in a master.
// They abort where a master would. A wrong result is returned as an Error.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "alerting/rule_candidates.h"
#include "api/live_rows.h"
#include "api/view.h"
#include "base/rng.h"
#include "discovery/listing.h"
#include "failover/assignment_tracker.h"
#include "failover/autoscale/sampling.h"
#include "failover/jobs/cron_scheduler.h"
#include "failover/placement.h"
#include "failover/placement/prefetch.h"

namespace muster::property {

class StateReaders {
 public:
  // `version` is the command version that all masters can read.
  explicit StateReaders(std::uint32_t version) : version_(version) {}

  // Returns what the coordinator would propose.
  [[nodiscard]] std::vector<CommandBody> plan(const ClusterState& state, WallTime now, Rng& rng);
  // Runs the alert rules, and updates the service list and the assignments.
  [[nodiscard]] Status read(const ClusterState& state, WallTime now);
  // Renders every view of the API. Call read() first.
  [[nodiscard]] Status check_views(const ClusterState& state, WallTime now, Rng& rng);

 private:
  [[nodiscard]] Status check_assignments(const ClusterState& state);
  [[nodiscard]] Status check_service_ips(const ClusterState& state);

  std::uint32_t version_;
  failover::Planner planner_;
  failover::CronScheduler cron_scheduler_{{}};
  failover::Sampling sampling_;
  failover::AssignmentTracker assignment_tracker_;
  // Built only from the changes that the tracker reports.
  std::map<NodeName, std::map<InstanceId, rpc::Assignment>> assigned_;
  failover::Prefetcher prefetcher_;
  alerting::RuleCandidates rule_candidates_;
  discovery::Listing listing_;
  agent::LiveRows live_{"epoch"};
  std::shared_ptr<const agent::Waits> waits_;
};

}  // namespace muster::property
