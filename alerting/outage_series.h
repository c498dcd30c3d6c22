// Decides from a workload's record when its outages need a person, and when they are over.
//
// Pure. Outages that follow each other closely form a series, and add up.
#pragma once

#include <chrono>

#include "base/model/cluster_state.h"

namespace muster::alerting {

inline constexpr std::chrono::seconds kDownFor{30};  // until WorkloadDown fires
// Trouble that returns within this time belongs to the same series, and to the same incident.
inline constexpr std::chrono::minutes kRecursWithin{2};

struct OutageSeries {  // the one with the workload's newest outage
  WallTime from{};     // 0 if the workload has had no outage
  std::size_t outages = 0;
  // In all since the last all-clear, without planned downtime.
  WallTime::duration down_for{};
  // From then on the workload counts as recovered; WallTime::max() while an outage is open. A
  // process that exits again at once is no recovery, and neither is a pause as long as the last.
  WallTime recovered_at{};
};
// A planned stop adds to no series, and counts only from `watched_since`: the masters may have been
// down with the workload.
[[nodiscard]] OutageSeries series_of(const ClusterState& state, std::string_view workload,
                                     WallTime now, WallTime watched_since = {});

// Whether the workload is not down, and has served for long enough since its last outage. One that
// is no longer wanted has recovered, unless it was only made unmanaged.
[[nodiscard]] bool has_recovered(const ClusterState& state, const WorkloadRecord& record,
                                 WallTime now);

}  // namespace muster::alerting
