// The encoding of checks: field lists (base/wire/fields.h) for their messages in
// base/wire/wire.proto.
#pragma once

#include "base/model/check.h"
#include "base/wire/fields.h"
#include "base/wire/registration_fields.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

inline constexpr Text kCheckName{kCheckNameBytesMax};
inline constexpr Text kCheckMessage{kTextBytesMax};
// Higher than needed, so that later versions can store more.
inline constexpr std::uint32_t kDowntimesMax = 1000;

ENUMERATORS(CheckState, Passing, Warning, Unknown, Failing);

MESSAGE(CheckAction,
        "check_action",
        list(1, "run", &T::run, kTextsMax, Text{kArgumentBytesMax}),
        field(2, "restart_unit", &T::restart_unit, Text{kLabelBytesMax}),
        field(3, "attempts", &T::attempts),
        field(4, "interval_ns", &T::interval));

MESSAGE(FailedRuns,
        "failed_runs",
        field(1, "window", &T::window),
        field(2, "warning_percent", &T::warning_percent),
        field(3, "failing_percent", &T::failing_percent));

MESSAGE(CheckSpec,
        "check_spec",
        field(1, "name", &T::name, kCheckName),
        field(2, "probe", &T::probe, Required{}),
        field(3, "count", &T::count),
        field(4, "quorum", &T::quorum),
        field(5, "on_every_node", &T::on_every_node),
        list(6, "constraints", &T::constraints, kTextsMax),
        field(7, "severity", &T::severity, Text{kLabelBytesMax}),
        pairs(8, "labels", &T::labels),
        field(9, "user", &T::user, Text{kLabelBytesMax}),
        field(10, "on_failure", &T::on_failure),
        field(11, "workload", &T::workload, NameOrNone{}),
        field(12, "registered", &T::registered),
        field(13, "retry_ns", &T::retry),
        field(14, "failed_runs", &T::failed_runs),
        list(15, "depends_on", &T::depends_on, kTextsMax, kCheckName),
        field(16, "public_name", &T::public_name, Text{kLabelBytesMax}));

MESSAGE(CheckVote,
        "check_vote",
        field(1, "node", &T::node, Name{}),
        field(2, "state", &T::state),
        field(3, "message", &T::message, kCheckMessage),
        field(4, "action", &T::action, kCheckMessage),
        field(5, "absent", &T::absent),
        field(6, "failing_since_ms", &T::failing_since),
        field(7, "seen_at_ms", &T::seen_at));

MESSAGE(Downtime,
        "downtime",
        field(1, "from_ms", &T::from),
        field(2, "failing_ms", &T::failing_ms),
        field(3, "unknown_ms", &T::unknown_ms));

MESSAGE(TimeSpan, "time_span", field(1, "from_ms", &T::from), field(2, "until_ms", &T::until));

MESSAGE(CheckRecord,
        "check_record",
        field(1, "key", kKey, kCheckName),
        field(2, "spec", &T::spec, Required{}),
        field(3, "version", &T::version),
        field(4, "applied_at_ms", &T::applied_at),
        field(5, "first_result_at_ms", &T::first_result_at),
        field(6, "state", &T::state),
        field(7, "since_ms", &T::since),
        field(8, "reason", &T::reason, kCheckMessage),
        list(9, "votes", &T::votes, kTextsMax),
        list(10, "hours", &T::hours, kDowntimesMax),
        list(11, "days", &T::days, kDowntimesMax),
        field(12, "pinged_at_ms", &T::pinged_at),
        field(13, "started_at_ms", &T::started_at),
        field(14, "job_failed", &T::job_failed),
        list(15, "outages", &T::outages, kDowntimesMax),
        list(16, "planned", &T::planned, kDowntimesMax),
        field(17, "failing_since_ms", &T::failing_since),
        field(18, "seen_at_ms", &T::seen_at));

MESSAGE(CheckOrder,
        "check_order",
        field(1, "spec", &T::spec, Required{}),
        field(2, "stamp", &T::stamp, Fixed{}),
        pairs(3, "secrets", &T::secrets),
        list(4, "planned", &T::planned, kDowntimesMax),
        field(5, "takes_turns", &T::takes_turns));

MESSAGE(CheckOrders,
        "check_orders",
        list(1, "run", &T::run, kChecksAtOnceMax),
        list(2, "stop", &T::stop, kChecksAtOnceMax, kCheckName),
        list(3, "repair", &T::repair, kChecksAtOnceMax, kCheckName),
        list(4, "repair_if_dead", &T::repair_if_dead, kChecksAtOnceMax, kCheckName));

MESSAGE(ActionAttempt, "action_attempt", field(1, "at_ms", &T::at));

MESSAGE(HourOfRuns,
        "hour_of_runs",
        field(1, "from_ms", &T::from),
        field(2, "all", &T::all),
        field(3, "good", &T::good));
MESSAGE(StoredCheck,
        "stored_check",
        field(1, "order", &T::order, Required{}),
        list(2, "attempts", &T::attempts, kTextsMax),
        field(3, "has_passed", &T::has_passed),
        list(4, "runs", &T::runs, kHoursOfRuns),
        list(5, "unreported", &T::unreported, kCheckOutagesMax));

MESSAGE(CheckReport,
        "check_report",
        field(1, "name", &T::name, kCheckName),
        field(2, "stamp", &T::stamp, Fixed{}),
        field(3, "decided", &T::decided),
        field(4, "state", &T::state),
        field(5, "message", &T::message, Text{kCheckMessageBytesMax}),
        field(6, "action", &T::action, Text{kCheckMessageBytesMax}),
        field(7, "took_ns", &T::took),
        field(8, "ran_at_ms", &T::ran_at),
        field(9, "recent", &T::recent, Text{kCheckMessageBytesMax}),
        field(10, "runs", &T::runs),
        field(11, "good_runs", &T::good_runs),
        field(12, "age_ns", &T::age),
        list(13, "unreported", &T::unreported, kCheckOutagesMax),
        field(14, "running_since_ms", &T::running_since),
        field(15, "wants_repair", &T::wants_repair),
        field(16, "is_repairing", &T::is_repairing));

MESSAGE(CheckReports, "check_reports", list(1, "items", &T::items, kChecksAtOnceMax));

}  // namespace muster::protobuf
