// The encoding of the frames about client traffic (base/traffic.h), probes from other nodes, and
// connection draining: field lists (base/wire/fields.h) for their messages in base/wire/wire.proto.
#pragma once

#include "base/model/check.h"
#include "base/traffic.h"
#include "base/wire/fields.h"
#include "base/wire/state_fields.h"

namespace muster::protobuf {

MESSAGE(RequestCounts,
        "request_counts",
        field(1, "requests", &T::requests),
        field(2, "answers", &T::answers),
        field(3, "errors", &T::errors),
        field(4, "failed_connections", &T::failed_connections),
        field(5, "overdue", &T::overdue),
        field(6, "response_ms", &T::response_ms),
        field(7, "abandoned", &T::abandoned),
        field(8, "resent", &T::resent));
MESSAGE(EndpointCounts,
        "endpoint_counts",
        field(1, "workload", &T::workload, Text{kLabelBytesMax}),
        field(2, "endpoint", &T::endpoint),
        field(3, "counts", &T::counts, Optional{}));
MESSAGE(Outlier,
        "outlier",
        field(1, "workload", &T::workload, Text{kLabelBytesMax}),
        field(2, "endpoint", &T::endpoint),
        field(3, "which", &T::which, Text{kCauseBytesMax}),
        field(4, "why", &T::why, Text{kCauseBytesMax}),
        field(5, "times", &T::times),
        field(6, "cannot_connect", &T::cannot_connect),
        field(7, "is_on_trial", &T::is_on_probation),
        field(8, "stays_bad", &T::stays_bad),
        field(9, "is_waiting", &T::is_waiting));
MESSAGE(TrafficReport,
        "traffic_report",
        list(1, "counts", &T::counts, kTrafficRowsMax),
        list(2, "outliers", &T::outliers, kTrafficRowsMax),
        list(3, "slow", &T::slow, kTrafficRowsMax));

MESSAGE(Exclusion,
        "exclusion",
        field(1, "instance", &T::instance),
        field(2, "kind", &T::kind, ZeroBased{}),
        field(3, "why", &T::why, Text{kCauseBytesMax}));
MESSAGE(Exclusions, "exclusions", list(1, "items", &T::items, kTrafficRowsMax));

MESSAGE(ReachId,
        "reach_id",
        field(1, "instance", &T::instance),
        field(2, "is_floating", &T::is_floating));
MESSAGE(ReachTarget,
        "reach_target",
        field(1, "id", &T::id, Required{}),
        field(2, "probe", &T::probe, Required{}));
MESSAGE(ReachOrders,
        "reach_orders",
        field(1, "node", &T::node, Name{}),
        list(2, "targets", &T::targets, kTrafficRowsMax));
MESSAGE(ReachSeries,
        "reach_series",
        field(1, "series", &T::series),
        list(2, "targets", &T::targets, kTrafficRowsMax));
MESSAGE(ReachResult,
        "reach_result",
        field(1, "id", &T::id, Required{}),
        field(2, "series", &T::series),
        field(3, "probes", &T::probes),
        field(4, "missed", &T::missed));
MESSAGE(ReachResults, "reach_results", list(1, "items", &T::items, kTrafficRowsMax));

MESSAGE(Drain,
        "drain",
        field(1, "id", &T::id),
        field(2, "instance", &T::instance),
        field(3, "service", &T::service, Name{}),
        field(4, "address", &T::address),
        list(5, "ports", &T::ports, kServersMax),
        field(6, "via_router", &T::via_router),
        field(7, "via_service_ip", &T::via_service_ip));
MESSAGE(DrainId, "drain_id", field(1, "id", &T::id));
MESSAGE(DrainRequests, "drain_requests", list(1, "items", &T::items, kDrainsAtOnceMax));
MESSAGE(DrainQuestions, "drain_questions", list(1, "items", &T::items, kDrainsAtOnceMax));
MESSAGE(DrainAnswers,
        "drain_answers",
        field(1, "latest", &T::latest),
        list(2, "open", &T::open, kDrainsAtOnceMax));
MESSAGE(DrainsDone, "drains_done", list(1, "items", &T::items, kDrainsAtOnceMax));

}  // namespace muster::protobuf
