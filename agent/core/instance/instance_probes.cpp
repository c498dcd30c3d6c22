#include "agent/core/instance/instance_probes.h"

#include <algorithm>
#include <utility>

#include "base/hosts.h"
#include "base/model/fitness.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

// Probe failures during a start that is shorter than this are not reported.
constexpr Duration kFirstReportAfter = std::chrono::seconds(1);
constexpr Duration kReportIntervalMax = std::chrono::seconds(64);
constexpr Duration kBlindAfter = std::chrono::minutes(1);

// Returns the readiness probe. If `group.check` is set, it serves as that probe.
BoxedOptional<ProbeSpec> readiness_of(const WorkloadSpec& spec) {
  if (!spec.group || spec.group->check.empty()) return spec.readiness;
  ProbeSpec probe;
  probe.kind = ProbeKind::Exec;
  probe.command = spec.group->check;
  probe.period = std::chrono::seconds(1);
  probe.timeout = spec.group->timeout;
  return probe;
}

using health::CheckResult;
using health::ProbeRole;

}  // namespace

Duration start_allowance(const rpc::Assignment& assignment) {
  constexpr std::uint32_t kDoublingsMax = 10;
  return first_start_allowance(assignment.spec) *
         (1 << std::min(assignment.broken_starts, kDoublingsMax));
}

std::optional<InstanceProbes::Probe>& InstanceProbes::probe_of(ProbeRole role) {
  return role == ProbeRole::Startup    ? startup_
         : role == ProbeRole::Liveness ? liveness_
                                       : readiness_;
}

// Pre: the workload has a probe for this role.
void InstanceProbes::create_probe(const ProbeSpec& spec, ProbeRole role, Instant since,
                                  bool spread) {
  ProbeSpec resolved = spec;
  const bool asks_own_resolver = spec.kind == ProbeKind::Dns && assignment_.spec.port == 0;
  const bool asks_other_server = spec.kind == ProbeKind::Dns && !spec.host.empty();
  if (resolved.port == 0 && !asks_other_server) resolved.port = assignment_.spec.port;
  if (resolved.host.empty() && !asks_own_resolver) {
    resolved.host = workloads::served_at(assignment_.spec, resolved.port, context_.address);
  }
  probe_of(role).emplace(
      Probe{health::Probe(resolved, role, since, context_.rng, spread), resolved});
}

void InstanceProbes::drop_fatal() {
  startup_.reset();
  liveness_.reset();
  awaits_liveness_ = false;
}

void InstanceProbes::drop() {
  drop_fatal();
  readiness_.reset();
}

void InstanceProbes::begin(Instant since, bool adopted, Instant now) {
  drop();
  if (assignment_.unmanaged) return;
  report_interval_ = kFirstReportAfter;
  report_not_before_ = now + kFirstReportAfter;
  const BoxedOptional<ProbeSpec>& startup = assignment_.spec.startup;
  // An adopted process that has run for longer than a start may take has passed its startup probe.
  // Otherwise it would have been killed.
  if (startup && (!adopted || (!started_ && now - since <= longest_start(*startup)))) {
    return create_probe(*startup, ProbeRole::Startup, since);
  }
  begin_after_startup(adopted ? now : since, adopted);
  const Instant start_ends = (adopted ? since : now) + start_allowance(assignment_);
  awaits_liveness_ = !started_ && now < start_ends;
  if (awaits_liveness_) liveness_->probe.allow_start(start_ends, now);
}

void InstanceProbes::begin_after_startup(Instant since, bool adopted) {
  const WorkloadSpec& spec = assignment_.spec;
  // An adopted process may already be ready, so readiness has no initial delay. It may also have
  // just started, so liveness keeps its delay. There may be thousands of adopted processes, so
  // their first probes are spread out.
  if (spec.liveness) create_probe(*spec.liveness, ProbeRole::Liveness, since, adopted);
  BoxedOptional<ProbeSpec> readiness = readiness_of(spec);
  if (!readiness) return;
  if (adopted) readiness->initial_delay = Duration::zero();
  create_probe(*readiness, ProbeRole::Readiness, since, adopted);
}

void InstanceProbes::assume_ready() {
  if (readiness_) readiness_->probe.adopt(true);
}

bool InstanceProbes::hold_readiness(bool held, Instant now) {
  if (std::exchange(is_readiness_held_, held) == held) return false;
  if (held && readiness_) {
    readiness_->probe.on_result(readiness_->running, CheckResult::NotMade, now);
    readiness_->asked = 0;
  }
  return !held;
}

bool InstanceProbes::on(const ProbeEnded& event, bool late, Instant now) {
  std::optional<Probe>& entry = probe_of(event.role);
  if (!entry || entry->asked != event.id) return false;
  const CheckResult result = late ? CheckResult::NotMade : event.result;
  if (!late) {
    const bool may_warn = entry->resolved.kind != ProbeKind::Exec;
    entry->answer = result != CheckResult::Passed || may_warn ? event.text : "";
    entry->result = result;
  }
  if (result != CheckResult::NotMade) {
    entry->not_run_since = kNever;
    entry->blind.clear();
    entry->answered = entry->asked_at;
    entry->failing_since =
        result == CheckResult::Failed ? std::min(entry->failing_since, entry->asked_at) : kNever;
    entry->probed = {now - entry->asked_at, result == CheckResult::Failed, event.certificate_ends};
  }
  if (result == CheckResult::NotMade && !late) {
    entry->not_run_since = std::min(entry->not_run_since, now);
    if (now - entry->not_run_since >= kBlindAfter && entry->blind.empty())
      entry->blind = std::string(to_text(event.role)) + " probe: " + event.text;
  }
  context_.effects.emplace_back(
      ProbeCounted{assignment_.spec.name, event.role, result, now - entry->asked_at});
  const std::string_view excuse = context_.busy.excuse(entry->asked_at);
  // Drivers round their timers, so a timeout may be reported slightly early.
  const bool has_waited = now - entry->asked_at >= entry->resolved.timeout * 99 / 100;
  const bool timed_out = result == CheckResult::Failed && (has_waited || event.is_too_slow);
  entry->probe.on_result(entry->running, result, now, !excuse.empty(), timed_out);
  entry->excuse = entry->probe.held() ? excuse : "";
  return true;
}

std::optional<Probed> InstanceProbes::probed() const {
  std::optional<Probed> worst;
  for (const std::optional<Probe>* one : {&startup_, &liveness_, &readiness_}) {
    const std::optional<Probed> last = *one ? (*one)->probed : std::nullopt;
    if (last) worst = worse_of(worst.value_or(*last), *last);
  }
  return worst;
}

std::string InstanceProbes::why_unready(const InstanceStatus& status, bool up) const {
  if (status.phase != Phase::Running) return "";
  if (status.excluded != Excluded::No) return exclusion_.why;
  if (starting()) {
    const std::string& answer = (startup_ ? startup_ : liveness_)->answer;
    if (answer.empty() || !up) return "";
    return (startup_ ? "startup probe: " : "liveness probe: ") + answer;
  }
  return readiness_ ? readiness_->answer : "";
}

std::string InstanceProbes::probe_remark() const {
  for (const std::optional<Probe>* one : {&startup_, &liveness_}) {
    if (!*one || (*one)->excuse.empty()) continue;
    const std::string_view role =
        to_text(one == &startup_ ? ProbeRole::Startup : ProbeRole::Liveness);
    return std::string(role) + " probe fails, which does not count while " +
           std::string((*one)->excuse);
  }
  const bool asked = !liveness_ || liveness_->result != CheckResult::NotMade;
  if (!asked) return "liveness unknown: " + liveness_->answer;
  for (const std::optional<Probe>* one : {&liveness_, &readiness_, &startup_}) {
    const bool warns = *one && (*one)->result == CheckResult::Passed && !(*one)->answer.empty();
    if (warns) return (*one)->answer;
  }
  return "";
}

std::string InstanceProbes::blind() const {
  for (const std::optional<Probe>* one : {&startup_, &liveness_, &readiness_}) {
    if (*one && !(*one)->blind.empty()) return (*one)->blind;
  }
  return "";
}

bool InstanceProbes::is_timed_out(const InstanceStatus& status, bool up) const {
  return up && status.phase == Phase::Running && exclusion_.kind == Excluded::No && readiness_ &&
         readiness_->probe.fails_only_by_timeouts();
}

void InstanceProbes::on_phase(InstanceStatus& status, bool up) {
  status.timed_out = is_timed_out(status, up);
  status.blind = blind();
  status.probe = why_unready(status, up);
  reported_remark_.clear();
  report_at_ = kNever;
}

bool InstanceProbes::update(InstanceStatus& status, bool up, Instant now) {
  const std::string remark = probe_remark();
  report_at_ = kNever;
  const bool is_urgent = status.blind != blind() || status.timed_out != is_timed_out(status, up);
  status.blind = blind();
  status.timed_out = is_timed_out(status, up);
  if (why_unready(status, up) == status.probe && remark == reported_remark_) return is_urgent;
  if (now < report_not_before_) {
    report_at_ = report_not_before_;
    return is_urgent;
  }
  report_interval_ = std::min(2 * report_interval_, kReportIntervalMax);
  report_not_before_ = now + report_interval_;
  status.probe = why_unready(status, up);
  if (status.why == reported_remark_) status.why = remark;
  reported_remark_ = remark;
  return true;
}

std::vector<InstanceProbes::Action> InstanceProbes::take_actions(ProbeRole role, Instant now) {
  Probe& entry = *probe_of(role);
  std::vector<Action> actions;
  for (const health::ProbeEffect& effect : entry.probe.take_effects()) {
    if (const auto* verdict = std::get_if<health::VerdictChanged>(&effect)) {
      actions.emplace_back(
          Verdict{role, verdict->passing, entry.answer, entry.resolved.termination_grace});
      continue;
    }
    const auto& start = std::get<health::StartCheck>(effect);
    entry.running = start.id;
    entry.asked = ++last_run_;
    entry.asked_at = now;
    actions.emplace_back(RunProbe{
        assignment_.instance, role, entry.asked, start.give_up_at - now, entry.resolved, {}, {}});
  }
  // A probe that cannot be run must not keep the instance from its clients.
  const bool ends_start = entry.probe.has_passed() || entry.result == CheckResult::NotMade;
  if (role == ProbeRole::Liveness && ends_start && std::exchange(awaits_liveness_, false))
    actions.emplace_back(Verdict{role, true, "", {}});
  return actions;
}

std::vector<InstanceProbes::Action> InstanceProbes::tick(ProbeRole role, Instant now) {
  std::optional<Probe>& entry = probe_of(role);
  if (!entry || now < entry->probe.deadline() ||
      (role == ProbeRole::Readiness && is_readiness_held_))
    return {};
  entry->probe.tick(now);
  return take_actions(role, now);
}

Instant InstanceProbes::deadline(bool ending) const {
  Instant next = report_at_;
  if (startup_ && !ending) next = std::min(next, startup_->probe.deadline());
  if (liveness_ && !ending) next = std::min(next, liveness_->probe.deadline());
  if (readiness_ && !is_readiness_held_) next = std::min(next, readiness_->probe.deadline());
  return next;
}

Instant InstanceProbes::ready_at() const {
  const bool passed = readiness_ && readiness_->probed && !readiness_->probed->failed;
  return passed ? readiness_->answered : Instant::min();
}

}  // namespace muster::agent
