// The encoding of outages: field lists (base/wire/fields.h) for their messages in
// base/wire/wire.proto.
#pragma once

#include "base/outages.h"
#include "base/wire/check_fields.h"
#include "base/wire/fields.h"

namespace muster::protobuf {

inline constexpr Text kCauseText{kCauseBytesMax};

ENUMERATORS(OutageReason, Failure, PlannedStop, Unreachable, FailedRequests);

MESSAGE(Outage,
        "outage",
        field(1, "from_ms", &T::from),
        field(2, "until_ms", &T::until),
        field(3, "cause", &T::cause, kCauseText),
        field(4, "reason", &T::reason, ZeroBased{}));

MESSAGE(RecentFailures,
        "recent_failures",
        field(1, "last_exit", &T::last_exit, kCauseText),
        field(2, "output", &T::output, kCauseText),
        field(3, "answer", &T::answer, kCauseText),
        list(4, "gaps", &T::gaps, kGapsMax));

MESSAGE(UptimeHistory,
        "uptime_history",
        field(1, "known_since_ms", &T::known_since),
        list(2, "hours", &T::hours, kDowntimesMax),
        list(3, "days", &T::days, kDowntimesMax));

MESSAGE(OutageLog,
        "outage_log",
        field(1, "key", kKey, Name{}),
        list(2, "outages", &T::outages, 16 * kOutagesMax),
        field(3, "older", &T::older, Optional{}),
        list(4, "planned", &T::planned, kDowntimesMax));

}  // namespace muster::protobuf
