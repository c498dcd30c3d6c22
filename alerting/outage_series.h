// Decides from the record of a workload or check when its outages need a person, and when they are
// over.
//
// Pure. Outages that follow each other closely form a series, and add up.
#pragma once

#include <chrono>

#include "base/health/health.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Trouble that returns within this time belongs to the same series, and to the same incident.
inline constexpr std::chrono::minutes kRecursWithin{2};

struct OutageSeries {  // the one with the newest outage
  WallTime from{};     // 0 if there has been no outage
  std::size_t outages = 0;
  // In all since the last all-clear, without planned downtime.
  WallTime::duration down_for{};
  // From then on the subject counts as recovered; WallTime::max() while an outage is open. A
  // process that exits again at once is no recovery, and neither is a pause as long as the last.
  WallTime recovered_at{};
};
// A planned stop adds to no series, and counts only from `watched_since`: the masters may have been
// down with the workload.
[[nodiscard]] OutageSeries series_of(const ClusterState& state, std::string_view workload,
                                     WallTime now, WallTime watched_since = {});
[[nodiscard]] OutageSeries series_of(const CheckRecord& record, WallTime now);

// Whether the workload is not down, and has served for long enough since its last outage. One that
// is no longer wanted has recovered, unless it was only made unmanaged.
[[nodiscard]] bool has_recovered(const ClusterState& state, const WorkloadRecord& record,
                                 WallTime now);
// Whether a check that passes now has failed repeatedly, for long enough to reach a person, and has
// not passed for long enough since.
[[nodiscard]] bool may_fail_again(const CheckRecord& record, WallTime now);

}  // namespace muster::alerting
