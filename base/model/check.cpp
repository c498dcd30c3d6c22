#include "base/model/check.h"

#include <algorithm>
#include <array>

#include "base/model/node_action.h"

namespace muster {
namespace {

using Millis = WallTime::duration;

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
    check.probe.initial_delay = {};  // nothing is starting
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

WallTime ping_deadline(const CheckRecord& record) {
  const ProbeSpec& probe = record.spec.probe;
  const bool pinged = record.pinged_at != WallTime{};
  const WallTime from = pinged ? record.pinged_at
                               : record.applied_at + std::chrono::ceil<Millis>(probe.initial_delay);
  return from + std::chrono::ceil<Millis>(probe.period) * probe.failure_threshold +
         std::chrono::ceil<Millis>(probe.timeout);
}

UptimeHistory history_of(const CheckRecord& record, WallTime now) {
  UptimeHistory history{record.first_result_at, record.hours, record.days};
  const bool is_down = record.has_result() && record.state >= CheckState::Unknown;
  history.add(is_down ? record.since : now, now,
              record.state == CheckState::Failing ? &Downtime::failing_ms : &Downtime::unknown_ms);
  return history;
}

}  // namespace muster
