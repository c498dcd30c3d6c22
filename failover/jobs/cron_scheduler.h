// Which jobs are due?
//
// Core; the coordinator's. It goes from one state to the next at the cost of what has changed or
// is due. Of the times that have passed the latest begins a run, unless JobSpec's starting deadline
// is over, and the others are missed; while a run forbids another, the latest waits.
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

inline constexpr std::uint32_t kMissedCountedMax = 10'000;  // more are said to be as many

class CronScheduler {
 public:
  explicit CronScheduler(Zones zones) : zones_(std::move(zones)) {}  // none: there is only UTC

  // Its commands are KeepSchedule. After the clock was set, ask a new CronScheduler.
  // `doubt`: why none is to begin, for people; empty: they are.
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
