// Decides which scheduled jobs are due.
//
// Core; owned by the coordinator. The cost of a plan is proportional to the jobs that have changed
// or are due. If several scheduled times have passed, the latest starts a run unless the job's
// starting deadline is over, and the others are missed. If the job's `overlap` forbids another run,
// the run for the latest time waits until an earlier run has ended.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/time_zone.h"
#include "failover/placement/plan.h"

namespace muster::failover {

// The number of missed runs is counted only up to this value.
inline constexpr std::uint32_t kMissedCountedMax = 10'000;

class CronScheduler {
 public:
  explicit CronScheduler(Zones zones) : zones_(std::move(zones)) {}  // without `zones`, only UTC

  // Returns KeepSchedule commands. After the clock was set, use a new CronScheduler. `doubt` is a
  // human-readable reason why no run may start; empty if runs may start.
  [[nodiscard]] Plan plan(const ClusterState& state, WallTime at, const std::string& doubt = {});

 private:
  void follow(const ClusterState& state, WallTime at);
  [[nodiscard]] Result<Zone> zone_of(const std::string& name);
  [[nodiscard]] std::optional<KeepSchedule> plan_for(const WorkloadRecord& record,
                                                     const JobRecord& job, WallTime restored_at,
                                                     WallTime at, Plan& out);

  Zones zones_;
  std::map<std::string, Zone> known_;
  CowMap<std::string, JobRecord> jobs_;
  std::set<std::pair<WallTime, std::string>> due_;
};

}  // namespace muster::failover
