#include "base/model/check.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "base/model/node_action.h"
#include "base/state_version.h"

namespace muster {
namespace {

using Millis = WallTime::duration;

constexpr long kRadix = 64;
constexpr double kLevelsPerE = 180;  // resolution of the logarithm; the highest level is two hours

std::string why_forbidden(const NodeAction& action, ProgramRights rights) {
  const Result<Permit> permit = permit_for(action, rights);
  return permit ? "" : permit.error().text;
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

std::uint32_t read_since(const CheckSpec& spec) {
  const bool needs_0_11 = spec.retry != Duration{0} || spec.failed_runs ||
                          !spec.depends_on.empty() || !spec.public_name.empty();
  return std::max(needs_0_11 ? kRelease0_11 : kRelease0_10, read_since(spec.probe));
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

void change_state(CheckRecord& record, CheckState state, WallTime at) {
  if (record.has_result() && record.state == state) return;
  UptimeHistory history = history_of(record, at);
  record.hours = std::move(history.hours);
  record.days = std::move(history.days);
  if (!record.has_result()) record.first_result_at = at;
  record.state = state;
  record.since = at;
}

UptimeHistory history_of(const CheckRecord& record, WallTime now) {
  UptimeHistory history{record.first_result_at, record.hours, record.days};
  const bool is_down = record.has_result() && record.state >= CheckState::Unknown;
  if (record.state == CheckState::Failing && is_down) {
    history.add_outage(record.since, now, record.planned);
  } else {
    history.add(is_down ? record.since : now, now, &Downtime::unknown_ms);
  }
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
