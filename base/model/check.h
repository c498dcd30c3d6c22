// Health checks of things that muster does not run: their specs, their replicated state, and the
// messages about them between agents and the coordinator.
//
// Plain values and pure functions. All of these exist since 0.10.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/cow_map.h"
#include "base/ids.h"
#include "base/model/registration.h"
#include "base/model/workload.h"
#include "base/uptime.h"

namespace muster {

inline constexpr std::size_t kClusterChecksMax = 20'000;
inline constexpr std::uint64_t kCheckSpecBytesMax = 16 << 10;  // EncodedSize::stored_bytes()
inline constexpr std::size_t kCheckNameBytesMax = 400;  // long enough for "workload@host:port"
inline constexpr std::size_t kCheckMessageBytesMax = 512;
inline constexpr std::uint32_t kDefaultCheckers = 3;
inline constexpr std::uint32_t kCheckersMax = 15;
inline constexpr std::size_t kCheckVotesMax = 1000;   // stored per check
inline constexpr std::size_t kChecksAtOnceMax = 256;  // in one frame or command
inline constexpr std::size_t kDependenciesMax = 16;   // per check
inline constexpr std::size_t kCheckOutagesMax = 10;   // stored per check
inline constexpr std::size_t kPublicNamesMax = 500;   // checks and workloads together
inline constexpr std::size_t kPublicNameBytesMax = 100;

// From best to worst.
enum class CheckState { Passing, Warning, Unknown, Failing };
[[nodiscard]] std::string_view to_text(CheckState state);  // "passing", "warning", ...

// What a node does when its check fails.
struct CheckAction {
  std::vector<std::string> run{};  // argv; either this or restart_unit is set
  std::string restart_unit{};
  std::uint32_t attempts = 3;  // at most, within `interval`
  Duration interval = std::chrono::hours(1);
  bool operator==(const CheckAction&) const = default;
};

// The failure rates at which a check that fails intermittently stops passing.
struct FailedRuns {
  static constexpr std::uint32_t kWindowMin = 10;
  static constexpr std::uint32_t kWindowMax = 64;
  std::uint32_t window = 40;  // number of recent runs that count
  std::uint32_t warning_percent = 25;
  std::uint32_t failing_percent = 50;
  bool operator==(const FailedRuns&) const = default;
};

struct CheckSpec {
  std::string name;
  ProbeSpec probe{};
  std::uint32_t count = 0;   // number of nodes that run the check; 0: the default for its kind
  std::uint32_t quorum = 0;  // 0: a majority of those nodes
  bool on_every_node = false;
  std::vector<Constraint> constraints{};
  std::string severity = "critical";
  std::map<std::string, std::string> labels{};
  std::string user{};  // the user that the check runs as; empty: the agent's user
  SharedOptional<CheckAction> on_failure{};
  // If set, the check probes an external endpoint of this workload, and the coordinator maintains
  // the check.
  std::string workload{};
  // Set if the check was registered at an agent. Only that agent runs it.
  SharedOptional<CheckRegistration> registered{};
  // The members below exist since 0.11.
  Duration retry{0};                         // delay after a bad run; 0: the default
  SharedOptional<FailedRuns> failed_runs{};  // empty: the defaults
  std::vector<std::string> depends_on{};     // other checks; since 0.12 also workloads
  std::string public_name{};                 // name on the status page; empty: not shown
  bool operator==(const CheckSpec&) const = default;
};

// True for a heartbeat check that the masters watch, as opposed to a TTL check of an agent.
[[nodiscard]] inline bool is_pinged(const CheckSpec& spec) {
  return spec.probe.kind == ProbeKind::Heartbeat && !spec.registered;
}
[[nodiscard]] CheckSpec registered_check(CheckRegistration registration, ProbeSpec probe);
// True if the check has a separate state on each node. Otherwise the nodes vote on one state.
[[nodiscard]] bool is_per_node(const CheckSpec& spec);
// The number of nodes that should run the check, or nullopt for all nodes that meet its
// constraints.
[[nodiscard]] std::optional<std::uint32_t> checkers_wanted(const CheckSpec& spec);
// How many of the `checkers` nodes must agree.
[[nodiscard]] std::size_t quorum_of(const CheckSpec& spec, std::size_t checkers);
// The node settings that restrict programs. The next two functions return the reason why these
// settings forbid a check or its action, or an empty string if it is allowed.
struct ProgramRights {
  bool programs = true;  // allow_workloads
  bool as_root = true;   // allow_root_workloads
};
[[nodiscard]] std::string why_check_forbidden(const CheckSpec& spec, ProgramRights rights);
[[nodiscard]] std::string why_action_forbidden(const CheckSpec& spec, ProgramRights rights);
[[nodiscard]] std::string why_checker_absent(const CheckSpec& spec);

[[nodiscard]] std::string endpoint_check_name(const std::string& workload, const Address& endpoint);
// Returns one check for each external endpoint of the workload, if it has a probe that applies to
// them.
[[nodiscard]] std::vector<CheckSpec> endpoint_checks(const WorkloadSpec& workload);

// --- the replicated state ---

struct CheckVote {  // the result on one node
  NodeName node;
  CheckState state = CheckState::Unknown;
  std::string message{};
  std::string action{};  // what the CheckAction has done; human-readable
  bool absent = false;   // the node is down, which raises its own alert
  // As in CheckRecord. Only the votes of a per-node check have these two; since 0.12.
  WallTime failing_since{};
  WallTime seen_at{};
  bool operator==(const CheckVote&) const = default;
};

struct CheckRecord {
  CheckSpec spec;
  std::uint64_t version = 0;  // index of the last command that changed the spec or pinged the check
  WallTime applied_at{};
  WallTime first_result_at{};  // 0: no result yet, so no alert fires
  CheckState state = CheckState::Unknown;
  WallTime since{};
  std::string reason{};
  // Sorted by node. A per-node check stores only the votes that are not passing. Any other check
  // stores all votes, unless the check is passing.
  std::vector<CheckVote> votes{};
  // Downtime that has ended, oldest first. Hours and days without downtime are left out.
  std::vector<Downtime> hours{};
  std::vector<Downtime> days{};
  WallTime pinged_at{};
  // These four exist since 0.11.
  WallTime started_at{};    // when the job behind a heartbeat check started; 0: not running
  bool job_failed = false;  // the last ping reported a failure
  TimeSpans outages{};      // the most recent outages that have ended
  TimeSpans planned{};      // planned downtime, past and future
  // These two exist since 0.12. Read them through condition_of().
  WallTime failing_since{};  // the first failed run of the open outage; 0: there is none
  WallTime seen_at{};        // when results that support `state` were last written
  [[nodiscard]] bool has_result() const { return first_result_at != WallTime{}; }
  bool operator==(const CheckRecord&) const = default;
};

// Calls visit(record) for each check that is registered at the node.
template <class Visit>
void each_registered_check(const CowMap<std::string, CheckRecord>& checks, const NodeName& node,
                           const Visit& visit) {
  const std::string prefix = registered_check_name(node, "");
  for (auto at = checks.lower_bound(prefix); at != checks.end() && at->first.starts_with(prefix);
       ++at) {
    if (at->second.spec.registered) visit(at->second);
  }
}
[[nodiscard]] Health health_of(CheckState state);
// When the check's service will be deregistered unless the check recovers; nullopt if no
// deregistration is pending.
[[nodiscard]] std::optional<WallTime> deregistration_deadline(const CheckRecord& record);

// What the record says about a check, or about one node of a per-node check. Alerts, problems,
// uptime and the status page all derive from it.
struct CheckCondition {
  CheckState state = CheckState::Unknown;
  // An outage is open: no success was seen after the failure. `state` is Failing or Unknown.
  bool is_down = false;
  WallTime since{};  // the start of the outage, or else of `state`
  // If `state` is not Passing and no run has confirmed it after planned downtime: the end of that
  // downtime.
  std::optional<WallTime> unconfirmed_since{};
  bool is_planned = false;  // downtime is planned now, or `state` is unconfirmed
};
[[nodiscard]] CheckCondition condition_of(const CheckRecord& record, WallTime now,
                                          const CheckVote* vote = nullptr);
[[nodiscard]] const CheckVote* vote_of(const std::vector<CheckVote>& votes, const NodeName& node);

struct CheckChange;
// Takes over the change's state, reason and votes, and opens or closes the outage.
void apply_change(CheckRecord& record, const CheckChange& change, WallTime at);

// The recent outages, split where planned downtime starts or ends. One that lasts ends at
// WallTime::max().
[[nodiscard]] TimeSpans outages_of(const CheckRecord& record, WallTime now);
[[nodiscard]] UptimeHistory history_of(const CheckRecord& record, WallTime now);

// --- between the coordinator and agents ---

struct CheckOrder {
  CheckSpec spec;
  std::uint64_t stamp = 0;                       // changes when the spec or its secrets change
  std::map<std::string, std::string> secrets{};  // plaintext; unavailable secrets are left out
  TimeSpans planned{};                           // planned downtime; since 0.11
  bool takes_turns = false;  // onFailure waits for CheckOrders::repair; since 0.13
  bool operator==(const CheckOrder&) const = default;
};
struct CheckOrders {  // coordinator to agent: all checks when the agent registers, then changes
  std::vector<CheckOrder> run{};
  std::vector<std::string> stop{};
  // The answers to CheckReport::wants_repair; since 0.13.
  std::vector<std::string> repair{};
  std::vector<std::string> repair_if_dead{};  // it is another node's turn
  bool operator==(const CheckOrders&) const = default;
};

// Reachability: other nodes repeat an instance's readiness probe to see whether clients can
// connect. The Reach types exist since 0.11.
struct ReachId {
  InstanceId instance = 0;
  bool is_floating = false;  // probe the floating IP instead of the endpoint
  auto operator<=>(const ReachId&) const = default;
};
struct ReachTarget {
  ReachId id;
  ProbeSpec probe;  // with host, port and period set
  bool operator==(const ReachTarget&) const = default;
};
// coordinator to agent: all of the agent's targets on one node, on every change
struct ReachOrders {
  NodeName node;
  std::vector<ReachTarget> targets{};
  bool operator==(const ReachOrders&) const = default;
};
// Coordinator to agent: measure now how many connections to these targets fail, with a series of
// probes.
struct ReachSeries {
  std::uint64_t series = 0;
  std::vector<ReachId> targets{};
  bool operator==(const ReachSeries&) const = default;
};
struct ReachResult {
  ReachId id;
  std::uint64_t series = 0;  // 0: a regular probe whose outcome differs from the previous one
  std::uint32_t probes = 0;
  std::uint32_t missed = 0;  // probes that got no connection
  bool operator==(const ReachResult&) const = default;
};
struct ReachResults {  // agent to coordinator
  std::vector<ReachResult> items{};
  bool operator==(const ReachResults&) const = default;
};

struct ActionAttempt {
  WallTime at{};
  bool operator==(const ActionAttempt&) const = default;
};
inline constexpr std::size_t kHoursOfRuns = 24;
struct HourOfRuns {
  WallTime from{};
  std::uint32_t all = 0;
  std::uint32_t good = 0;
  bool operator==(const HourOfRuns&) const = default;
};
struct StoredCheck {  // stored on the node that runs the check
  CheckOrder order;
  std::vector<ActionAttempt> attempts{};
  // These three exist since 0.13.
  bool has_passed = false;  // on this node
  std::vector<HourOfRuns> runs{};
  TimeSpans unreported{};  // as in CheckReport
  bool operator==(const StoredCheck&) const = default;
};

struct CheckRun {
  CheckState state = CheckState::Unknown;
  Duration took{};  // accurate to 1 %
};
inline constexpr std::size_t kRecentRunsMax = 30;
inline constexpr std::size_t kBytesPerRun = 3;
// Appends a run to CheckReport::recent, which is encoded as text to keep the reports of all checks
// small.
void append_run(std::string& recent, CheckRun run);
[[nodiscard]] std::vector<CheckRun> runs_in(std::string_view recent);  // oldest first

struct CheckReport {
  std::string name{};
  std::uint64_t stamp = 0;
  bool decided = false;  // enough consecutive runs agree, so `state` is valid
  CheckState state = CheckState::Unknown;
  std::string message{};
  std::string action{};
  Duration took{};    // duration of the last run
  WallTime ran_at{};  // 0: the check has not run yet
  // These three exist since 0.11.
  std::string recent{};
  std::uint32_t runs = 0;       // runs with a known result in the last 24 hours
  std::uint32_t good_runs = 0;  // those of `runs` that did not fail
  // How long before this report the first of the runs began that led to `state`; since 0.12.
  Duration age{};
  // The failures that ended while the node had no coordinator, by its clock; since 0.13.
  TimeSpans unreported{};
  WallTime running_since{};  // this agent's first run of the check, likewise
  // These two are about onFailure, and exist since 0.13.
  bool wants_repair = false;
  bool is_repairing = false;  // it has acted, and the check has not passed since
  bool operator==(const CheckReport&) const = default;
};
// agent to coordinator: state changes immediately, the rest every few seconds
struct CheckReports {
  std::vector<CheckReport> items{};
  bool operator==(const CheckReports&) const = default;
};

// What the coordinator knows about one check on one node. It is not replicated.
struct CheckObservation {
  CheckReport report{};  // `name` is left empty
  StreamId ordered_on = 0;
  bool absent = false;
  WallTime reworded_at{};  // when a changed message last caused a write to the state
  WallTime since{};        // CheckReport::age, as a time on the coordinator's clock
  Instant turn_ends{};     // until then the node may start the repair that it was granted
};
using CheckObservations = CowMap<std::string, CheckObservation>;  // keyed by "CHECK NODE"
[[nodiscard]] inline std::string observation_key(const std::string& check, const NodeName& node) {
  return check + " " + node;
}
// Calls visit(node, observation) for each node that runs the check, in order of node name.
template <class Visit>
void each_observation(const CheckObservations& all, const std::string& check, const Visit& visit) {
  const std::string prefix = observation_key(check, "");
  for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at)
    visit(at->first.substr(prefix.size()), at->second);
}

}  // namespace muster
