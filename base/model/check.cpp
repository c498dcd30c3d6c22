#include "base/model/check.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <iterator>

#include "base/model/check_commands.h"
#include "base/model/node_action.h"

namespace muster {
namespace {

using Millis = WallTime::duration;

constexpr long kRadix = 64;
constexpr double kLevelsPerE = 180;  // resolution of the logarithm; the highest level is two hours

std::string why_forbidden(const NodeAction& action, ProgramRights rights) {
  const Result<Permit> permit = permit_for(action, rights);
  return permit ? "" : permit.error().text;
}

// Before 0.12, an outage was the time in the state Failing.
std::optional<WallTime> outage_start(const CheckRecord& record) {
  if (record.failing_since != WallTime{}) return record.failing_since;
  const bool fails = record.has_result() && record.state == CheckState::Failing;
  return fails ? std::optional(record.since) : std::nullopt;
}

// True if the change only says that the nodes which saw the failure can no longer run the check.
bool leaves_outage_open(const CheckRecord& record, const CheckChange& change, WallTime at) {
  if (change.state != CheckState::Unknown || change.seen_at == WallTime{}) return false;
  if (!is_per_node(record.spec) || change.votes.empty())
    return !condition_of(record, at).unconfirmed_since;
  return std::ranges::any_of(
      change.votes, [](const CheckVote& vote) { return vote.failing_since != WallTime{}; });
}

void add_outage(CheckRecord& record, UptimeHistory& history, TimeSpan outage) {
  history.add_outage(outage.from, outage.until, record.planned);
  record.outages.push_back(outage);
  if (record.outages.size() > kCheckOutagesMax) record.outages.erase(record.outages.begin());
}

void add_past(CheckRecord& record, const CheckChange& change) {
  UptimeHistory history{record.first_result_at, record.hours, record.days};
  if (change.state == CheckState::Failing) {
    add_outage(record, history, {change.past_from, change.seen_at});
  } else {
    history.add(change.past_from, change.seen_at, &Downtime::unknown_ms);
  }
  record.hours = std::move(history.hours);
  record.days = std::move(history.days);
  record.since = record.seen_at = change.seen_at;
}

// The failed runs of a new outage may already have caused a warning.
WallTime earliest_outage_start(const CheckRecord& record) {
  if (record.state != CheckState::Warning) return record.since;
  return record.outages.empty() ? record.first_result_at : record.outages.back().until;
}

}  // namespace

std::string_view to_text(CheckState state) {
  constexpr std::array<std::string_view, 4> kNames{"passing", "warning", "unknown", "failing"};
  return kNames.at(static_cast<std::size_t>(state));
}

CheckSpec registered_check(CheckRegistration registration, ProbeSpec probe) {
  CheckSpec spec{registered_check_name(registration.node, registration.id), std::move(probe)};
  spec.registered = std::move(registration);
  return spec;
}

Health health_of(CheckState state) {
  return state == CheckState::Passing   ? Health::Passing
         : state == CheckState::Warning ? Health::Warning
                                        : Health::Critical;
}

std::optional<WallTime> deregistration_deadline(const CheckRecord& record) {
  const auto& registered = record.spec.registered;
  if (!registered || registered->deregister_after == Duration{0} ||
      registered->service_id.empty() || !record.has_result() || record.state != CheckState::Failing)
    return std::nullopt;
  return std::max(record.since, record.applied_at) +
         std::chrono::ceil<Millis>(std::max(registered->deregister_after, kDeregisterAfterMin));
}

bool is_per_node(const CheckSpec& spec) {
  if (spec.registered) return true;
  const bool is_unix_socket = spec.probe.kind == ProbeKind::Tcp && !needs_port(spec.probe);
  const bool votes = spec.count != 0 || spec.quorum != 0 || !spec.workload.empty();
  return spec.on_every_node || ((is_local(spec.probe.kind) || is_unix_socket) && !votes);
}

std::optional<std::uint32_t> checkers_wanted(const CheckSpec& spec) {
  if (is_pinged(spec)) return 0;
  if (spec.count != 0) return spec.count;
  return is_per_node(spec) ? std::nullopt : std::optional(kDefaultCheckers);
}

std::size_t quorum_of(const CheckSpec& spec, std::size_t checkers) {
  return std::min<std::size_t>(spec.quorum != 0 ? spec.quorum : checkers / 2 + 1, checkers);
}

std::string why_check_forbidden(const CheckSpec& spec, ProgramRights rights) {
  return why_forbidden(action_of(spec.probe, spec.user), rights);
}

std::string why_action_forbidden(const CheckSpec& spec, ProgramRights rights) {
  return why_forbidden(repair_action_of(spec), rights);
}

std::string why_checker_absent(const CheckSpec& spec) {
  return spec.on_failure ? "the node is down or in maintenance" : "the node is down";
}

std::string endpoint_check_name(const std::string& workload, const Address& endpoint) {
  return workload + "@" + endpoint.text();
}

std::vector<CheckSpec> endpoint_checks(const WorkloadSpec& workload) {
  const bool has_own = has_instances(workload);
  const BoxedOptional<ProbeSpec>& probe = workload.readiness || has_own ? workload.readiness
                                          : workload.liveness           ? workload.liveness
                                                                        : workload.startup;
  if (!probe || (has_own && !needs_port(*probe))) return {};
  std::vector<CheckSpec> checks;
  for (const Address& endpoint : workload.external) {
    CheckSpec& check =
        checks.emplace_back(CheckSpec{.name = endpoint_check_name(workload.name, endpoint),
                                      .probe = *probe,
                                      .constraints = workload.constraints,
                                      .user = workload.user,
                                      .workload = workload.name});
    if (has_own || probe->host.empty()) check.probe.host = endpoint.host;
    if (probe->port == 0) check.probe.port = endpoint.port;
    check.probe.initial_delay = {};  // an external endpoint has no startup phase
  }
  return checks;
}

CheckCondition condition_of(const CheckRecord& record, WallTime now, const CheckVote* vote) {
  CheckCondition condition{.state = record.state, .since = record.since};
  std::optional<WallTime> start = outage_start(record);
  if (vote != nullptr) {
    condition = {.state = vote->state, .since = now};
    start = vote->failing_since != WallTime{} ? std::optional(vote->failing_since) : std::nullopt;
  }
  condition.is_down = start || condition.state == CheckState::Failing;
  condition.since = start.value_or(condition.since);
  const WallTime seen_at = vote != nullptr ? vote->seen_at : record.seen_at;
  const bool needs_run = condition.state != CheckState::Passing && seen_at != WallTime{};
  for (const TimeSpan& span : record.planned) {
    if (span.until > now || condition.state == CheckState::Passing) break;
    if (needs_run && span.until > seen_at) {
      condition.unconfirmed_since = span.until;
      break;
    }
    if (span.from <= condition.since) condition.since = std::max(condition.since, span.until);
  }
  condition.is_planned = condition.unconfirmed_since || is_within(record.planned, now);
  return condition;
}

const CheckVote* vote_of(const std::vector<CheckVote>& votes, const NodeName& node) {
  const auto found = std::ranges::lower_bound(votes, node, {}, &CheckVote::node);
  return found != votes.end() && found->node == node ? &*found : nullptr;
}

void apply_change(CheckRecord& record, const CheckChange& change, WallTime at) {
  if (change.past_from != WallTime{}) return add_past(record, change);
  const std::optional<WallTime> was_down = outage_start(record);
  const bool is_down =
      change.state == CheckState::Failing || (was_down && leaves_outage_open(record, change, at));
  const bool is_new_state = !record.has_result() || record.state != change.state;
  const bool is_dated = change.seen_at != WallTime{};
  const WallTime began = change.began_at != WallTime{} ? change.began_at : at;
  const auto between = [at](WallTime least, WallTime time) {
    return std::min(std::max(least, time), at);
  };
  UptimeHistory history{record.first_result_at, record.hours, record.days};
  WallTime start = was_down.value_or(at);
  if (was_down && !is_down) {
    const WallTime end =
        between(start, std::min(began, condition_of(record, at).unconfirmed_since.value_or(at)));
    add_outage(record, history, {start, end});
    record.since = at;
  } else if (!was_down && is_new_state) {
    if (is_down) start = between(earliest_outage_start(record), began);
    if (record.has_result() && record.state == CheckState::Unknown)
      history.add(record.since, start, &Downtime::unknown_ms);
    history.expire(at);
  }
  record.hours = std::move(history.hours);
  record.days = std::move(history.days);
  if (!record.has_result()) record.first_result_at = start;
  if (is_new_state) record.since = at;
  record.state = change.state;
  record.failing_since = is_down && is_dated ? start : WallTime{};
  record.seen_at = change.seen_at;
  record.reason = change.reason;
  record.votes = change.votes;
}

TimeSpans outages_of(const CheckRecord& record, WallTime now) {
  TimeSpans all;
  const auto add = [&](TimeSpan outage) {
    std::ranges::copy(split_at(outage, record.planned), std::back_inserter(all));
  };
  std::ranges::for_each(record.outages, add);
  if (const std::optional<WallTime> start = outage_start(record)) {
    const std::optional<WallTime> end = condition_of(record, now).unconfirmed_since;
    add({*start, end.value_or(now)});
    if (!end) all.back().until = WallTime::max();
  }
  return all;
}

UptimeHistory history_of(const CheckRecord& record, WallTime now) {
  UptimeHistory history{record.first_result_at, record.hours, record.days};
  WallTime unknown_since =
      record.has_result() && record.state == CheckState::Unknown ? record.since : now;
  if (const std::optional<WallTime> start = outage_start(record)) {
    unknown_since = condition_of(record, now).unconfirmed_since.value_or(now);
    history.add_outage(*start, unknown_since, record.planned);
  }
  history.add(unknown_since, now, &Downtime::unknown_ms);
  return history;
}

// Encodes a run as one digit for the state, and two digits for the logarithm of the duration.
void append_run(std::string& recent, CheckRun run) {
  const double micros = std::max(1.0, seconds(run.took) * 1e6);
  const long level = std::min(std::lround(std::log(micros) * kLevelsPerE), kRadix * kRadix - 1);
  for (const long digit : {static_cast<long>(run.state), level / kRadix, level % kRadix})
    recent += static_cast<char>('0' + digit);
  recent.erase(0, recent.size() - std::min(recent.size(), kRecentRunsMax * kBytesPerRun));
}

std::vector<CheckRun> runs_in(std::string_view recent) {
  std::vector<CheckRun> runs;
  for (; recent.size() >= kBytesPerRun; recent.remove_prefix(kBytesPerRun)) {
    const auto digit = [&](std::size_t i, long most) {
      return std::clamp<long>(recent[i] - '0', 0, most);
    };
    const auto level = static_cast<double>(digit(1, kRadix - 1) * kRadix + digit(2, kRadix - 1));
    runs.push_back({static_cast<CheckState>(digit(0, static_cast<long>(CheckState::Failing))),
                    std::chrono::microseconds(std::llround(std::exp(level / kLevelsPerE)))});
  }
  return runs;
}

}  // namespace muster
