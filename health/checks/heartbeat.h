// When the job of a heartbeat check is overdue.
//
// Pure. Only the coordinator's answer counts, because masters may have different tzdata.
#pragma once

#include "base/model/check.h"
#include "base/time_zone.h"

namespace muster::health {

// It fails then unless it is pinged. `zones`: none, or one without its zone, means UTC.
[[nodiscard]] WallTime ping_deadline(const CheckRecord& record, const Zones& zones = {});
// That of the run that has reported its start; the maximum if none has.
[[nodiscard]] WallTime run_deadline(const CheckRecord& record);

}  // namespace muster::health
