// Health checks of what muster does not run: their specs, their replicated state, and what agents
// and the coordinator tell each other about them.
//
// Plain values and pure functions. All of it exists since kChecksSince.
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
inline constexpr std::size_t kCheckNameBytesMax = 400;         // of "workload@host:port"
inline constexpr std::size_t kCheckMessageBytesMax = 512;
inline constexpr std::uint32_t kDefaultCheckers = 3;
inline constexpr std::uint32_t kCheckersMax = 15;
inline constexpr std::size_t kCheckVotesMax = 1000;   // that are stored of one check
inline constexpr std::size_t kChecksAtOnceMax = 256;  // in one frame or command
inline constexpr std::size_t kDependenciesMax = 16;   // of one check
inline constexpr std::size_t kCheckOutagesMax = 10;   // that are stored of one check
inline constexpr std::size_t kPublicNamesMax = 500;   // of checks and workloads together
inline constexpr std::size_t kPublicNameBytesMax = 100;

// From best to worst.
enum class CheckState { Passing, Warning, Unknown, Failing };
[[nodiscard]] std::string_view to_text(CheckState state);  // "passing", "warning", ...

// What a node does when its check fails.
struct CheckAction {
  std::vector<std::string> run{};  // argv; one of these two
  std::string restart_unit{};
  std::uint32_t attempts = 3;  // at most, within `interval`
  Duration interval = std::chrono::hours(1);
  bool operator==(const CheckAction&) const = default;
};

// When a check that fails again and again, but not always, stops passing.
struct FailedRuns {
  static constexpr std::uint32_t kWindowMin = 10;
  static constexpr std::uint32_t kWindowMax = 64;
  std::uint32_t window = 40;  // of the latest runs
  std::uint32_t warning_percent = 25;
  std::uint32_t failing_percent = 50;
  bool operator==(const FailedRuns&) const = default;
};

struct CheckSpec {
  std::string name;
  ProbeSpec probe{};
  std::uint32_t count = 0;   // of nodes that run it; 0: the default of its kind
  std::uint32_t quorum = 0;  // 0: a majority of them
  bool on_every_node = false;
  std::vector<Constraint> constraints{};
  std::string severity = "critical";
  std::map<std::string, std::string> labels{};
  std::string user{};  // of its programs, files and sockets; empty: the agent's own
  SharedOptional<CheckAction> on_failure{};
  // It probes an external endpoint of this workload, and the coordinator maintains it.
  std::string workload{};
  SharedOptional<CheckRegistration> registered{};  // at an agent, which alone runs it
  // All below: since kMonitoringSince.
  Duration retry{0};                         // from a bad run to the next; 0: the default
  SharedOptional<FailedRuns> failed_runs{};  // nothing: the defaults
  std::vector<std::string> depends_on{};     // other checks
  std::string public_name{};                 // on the status page; empty: it is not shown
  bool operator==(const CheckSpec&) const = default;
};

// A heartbeat check that the masters watch, as opposed to a TTL check of an agent.
[[nodiscard]] inline bool is_pinged(const CheckSpec& spec) {
  return spec.probe.kind == ProbeKind::Heartbeat && !spec.registered;
}
[[nodiscard]] CheckSpec registered_check(CheckRegistration registration, ProbeSpec probe);
[[nodiscard]] bool needs_monitoring_version(const CheckSpec& spec);
// Each node has a state of its own. Otherwise the nodes vote.
[[nodiscard]] bool is_per_node(const CheckSpec& spec);
// On how many nodes it runs if there are enough; nothing: on all that meet its constraints.
[[nodiscard]] std::optional<std::uint32_t> checkers_wanted(const CheckSpec& spec);
// How many of so many checkers must agree.
[[nodiscard]] std::size_t quorum_of(const CheckSpec& spec, std::size_t checkers);
// Why a node with these settings does not run the check, or its action; empty: it does.
struct ProgramRights {
  bool programs = true;  // allow_workloads
  bool as_root = true;   // allow_root_workloads
};
[[nodiscard]] std::string why_check_forbidden(const CheckSpec& spec, ProgramRights rights);
[[nodiscard]] std::string why_action_forbidden(const CheckSpec& spec, ProgramRights rights);
[[nodiscard]] std::string why_checker_absent(const CheckSpec& spec);

[[nodiscard]] std::string endpoint_check_name(const std::string& workload, const Address& endpoint);
// One for each of its external endpoints, if it has a probe that applies to them.
[[nodiscard]] std::vector<CheckSpec> endpoint_checks(const WorkloadSpec& workload);

// --- the replicated state ---

struct CheckVote {  // what one node saw
  NodeName node;
  CheckState state = CheckState::Unknown;
  std::string message{};
  std::string action{};  // what its CheckAction has done, for people
  bool absent = false;   // the node is down, which has its own alert
  bool operator==(const CheckVote&) const = default;
};

struct CheckRecord {
  CheckSpec spec;
  std::uint64_t version = 0;  // index of the command that last changed the spec, or pinged it
  WallTime applied_at{};
  WallTime first_result_at{};  // 0: there has been none, and no alert fires
  CheckState state = CheckState::Unknown;
  WallTime since{};
  std::string reason{};
  // By node. With a state for each node: those that do not pass. Else all, unless the check passes.
  std::vector<CheckVote> votes{};
  // Before `since`, oldest first; hours and days without any are left out.
  std::vector<Downtime> hours{};
  std::vector<Downtime> days{};
  WallTime pinged_at{};
  // These four: since kMonitoringSince.
  WallTime started_at{};    // of a heartbeat's job that has not ended; 0: there is none
  bool job_failed = false;  // by its last ping
  TimeSpans outages{};      // the latest that have ended
  TimeSpans planned{};      // downtime, also in the future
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
// When its service is deregistered unless the check recovers; nothing: it is not.
[[nodiscard]] std::optional<WallTime> deregistration_deadline(const CheckRecord& record);

// Accounts for the time in its present state, and enters another one.
void change_state(CheckRecord& record, CheckState state, WallTime at);

[[nodiscard]] UptimeHistory history_of(const CheckRecord& record, WallTime now);

// --- between the coordinator and agents ---

struct CheckOrder {
  CheckSpec spec;
  std::uint64_t stamp = 0;                       // changes with the spec and with its secrets
  std::map<std::string, std::string> secrets{};  // in the clear; one that is missing is unavailable
  TimeSpans planned{};                           // downtime; since kMonitoringSince
  bool operator==(const CheckOrder&) const = default;
};
struct CheckOrders {  // coordinator to agent: what changes; after a registration all again
  std::vector<CheckOrder> run{};
  std::vector<std::string> stop{};
  bool operator==(const CheckOrders&) const = default;
};

// Other nodes repeat the readiness probe of an instance, to see whether clients can connect to it.
// All of this: since kTrafficSince.
struct ReachId {
  InstanceId instance = 0;
  bool is_floating = false;  // at its floating IP; else at its endpoint
  auto operator<=>(const ReachId&) const = default;
};
struct ReachTarget {
  ReachId id;
  ProbeSpec probe;  // with host, port and period
  bool operator==(const ReachTarget&) const = default;
};
struct ReachOrders {  // coordinator to agent: all its targets on one node, when they change
  NodeName node;
  std::vector<ReachTarget> targets{};
  bool operator==(const ReachOrders&) const = default;
};
inline constexpr std::uint32_t kProbesInSeries = 30;
inline constexpr Duration kSeriesProbeEvery = std::chrono::milliseconds(150);
inline constexpr Duration kReachTimeout = std::chrono::milliseconds(900);  // before a second SYN
struct ReachSeries {  // coordinator to agent: measure the loss of these targets now
  std::uint64_t series = 0;
  std::vector<ReachId> targets{};
  // The first target's port is also tried on this host, where it could move to; empty: on none.
  std::string other_host{};
  bool operator==(const ReachSeries&) const = default;
};
struct ReachResult {
  ReachId id;
  std::uint64_t series = 0;  // 0: one regular probe, whose outcome differs from the one before
  std::uint32_t probes = 0;
  std::uint32_t missed = 0;           // they got no connection
  bool is_dropped_elsewhere = false;  // nothing came back from ReachSeries::other_host either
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
struct StoredCheck {  // on the node that runs it
  CheckOrder order;
  std::vector<ActionAttempt> attempts{};
  bool operator==(const StoredCheck&) const = default;
};

struct CheckRun {
  CheckState state = CheckState::Unknown;
  Duration took{};  // to within 1 %
};
inline constexpr std::size_t kRecentRunsMax = 30;
inline constexpr std::size_t kBytesPerRun = 3;
// CheckReport::recent is text, so that the reports of all checks stay small.
void append_run(std::string& recent, CheckRun run);
[[nodiscard]] std::vector<CheckRun> runs_in(std::string_view recent);  // oldest first

struct CheckReport {
  std::string name{};
  std::uint64_t stamp = 0;
  bool decided = false;  // enough runs in a row agree for `state` to count
  CheckState state = CheckState::Unknown;
  std::string message{};
  std::string action{};
  Duration took{};    // of the last run
  WallTime ran_at{};  // 0: it has not run yet
  // These three: since kMonitoringSince.
  std::string recent{};
  std::uint32_t runs = 0;       // with a known result, in the last 24 hours
  std::uint32_t good_runs = 0;  // those that have not failed
  bool operator==(const CheckReport&) const = default;
};
struct CheckReports {  // agent to coordinator: a new state at once, the rest every few seconds
  std::vector<CheckReport> items{};
  bool operator==(const CheckReports&) const = default;
};

// What the coordinator knows of one check on one node. It is not replicated.
struct CheckObservation {
  CheckReport report{};  // without its name
  StreamId ordered_on = 0;
  bool absent = false;
  WallTime reworded_at{};  // when a new message was last a reason to write
};
using CheckObservations = CowMap<std::string, CheckObservation>;  // by "CHECK NODE"
[[nodiscard]] inline std::string observation_key(const std::string& check, const NodeName& node) {
  return check + " " + node;
}
// Calls visit(node, observation) for each checker, by name.
template <class Visit>
void each_observation(const CheckObservations& all, const std::string& check, const Visit& visit) {
  const std::string prefix = observation_key(check, "");
  for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at)
    visit(at->first.substr(prefix.size()), at->second);
}

}  // namespace muster
