// Computes when the job of a heartbeat check is overdue.
//
// Pure. Only the coordinator's result counts, because masters may have different tzdata.
#pragma once

#include "base/model/check.h"
#include "base/time_zone.h"

namespace muster::health {

// The time at which the check fails unless it is pinged. The schedule is in UTC if `zones` is empty
// or lacks the check's time zone.
[[nodiscard]] WallTime ping_deadline(const CheckRecord& record, const Zones& zones = {});
// The deadline of a run that has reported its start, or WallTime::max() if there is no such run
// or it started in planned downtime.
[[nodiscard]] WallTime run_deadline(const CheckRecord& record);

}  // namespace muster::health
