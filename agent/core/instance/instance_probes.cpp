#include "agent/core/instance/instance_probes.h"

#include <algorithm>
#include <utility>

#include "base/hosts.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

constexpr Duration kTellFirst = std::chrono::seconds(1);  // a start of less than that is no news
constexpr Duration kTellGapMax = std::chrono::seconds(64);
constexpr Duration kBlindAfter = std::chrono::minutes(1);

// group.check stands for one.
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

std::optional<InstanceProbes::Probe>& InstanceProbes::check_of(ProbeRole role) {
  return role == ProbeRole::Startup    ? startup_
         : role == ProbeRole::Liveness ? liveness_
                                       : readiness_;
}

// Pre: it has such a probe.
void InstanceProbes::make_check(const ProbeSpec& spec, ProbeRole role, Instant since, bool spread) {
  ProbeSpec resolved = spec;
  const bool asks_own_resolver = spec.kind == ProbeKind::Dns && assignment_.spec.port == 0;
  const bool asks_other_server = spec.kind == ProbeKind::Dns && !spec.host.empty();
  if (resolved.port == 0 && !asks_other_server) resolved.port = assignment_.spec.port;
  if (resolved.host.empty() && !asks_own_resolver) {
    resolved.host = workloads::served_at(assignment_.spec, resolved.port, context_.address);
  }
  check_of(role).emplace(
      Probe{health::Probe(resolved, role, since, context_.rng, spread), resolved});
}

void InstanceProbes::drop_fatal() {
  startup_.reset();
  liveness_.reset();
}

void InstanceProbes::drop() {
  drop_fatal();
  readiness_.reset();
}

void InstanceProbes::begin(Instant since, bool adopted, bool started, Instant now) {
  drop();
  if (assignment_.unmanaged) return;
  tell_gap_ = kTellFirst;
  tell_not_before_ = now + kTellFirst;
  const BoxedOptional<ProbeSpec>& startup = assignment_.spec.startup;
  // What runs for longer than a start may take has started: else it would have been ended.
  if (startup && (!adopted || (!started && now - since <= longest_start(*startup)))) {
    return make_check(*startup, ProbeRole::Startup, since);
  }
  begin_after_startup(adopted ? now : since, adopted);
}

void InstanceProbes::begin_after_startup(Instant since, bool adopted) {
  const WorkloadSpec& spec = assignment_.spec;
  // It ran before this agent did, so it may be ready; but it may have begun just before, so it is
  // not killed. There may be thousands, and they are not asked all at once.
  if (spec.liveness) make_check(*spec.liveness, ProbeRole::Liveness, since, adopted);
  BoxedOptional<ProbeSpec> readiness = readiness_of(spec);
  if (!readiness) return;
  if (adopted) readiness->initial_delay = Duration::zero();
  make_check(*readiness, ProbeRole::Readiness, since, adopted);
}

void InstanceProbes::assume_ready() {
  if (readiness_) readiness_->probe.adopt(true);
}

bool InstanceProbes::on(const ProbeEnded& event, bool late, Instant now) {
  std::optional<Probe>& check = check_of(event.role);
  if (!check || check->asked != event.id) return false;
  const CheckResult result = late ? CheckResult::NotMade : event.result;
  if (!late) {
    const bool may_warn = check->resolved.kind != ProbeKind::Exec;
    check->answer = result != CheckResult::Passed || may_warn ? event.text : "";
    check->result = result;
  }
  if (result != CheckResult::NotMade) {
    check->unmade_since = kNever;
    check->blind.clear();
    check->answered = check->asked_at;
    check->probed = {now - check->asked_at, result == CheckResult::Failed, event.certificate_ends};
  }
  if (result == CheckResult::NotMade && !late) {
    check->unmade_since = std::min(check->unmade_since, now);
    if (now - check->unmade_since >= kBlindAfter && check->blind.empty())
      check->blind = std::string(to_text(event.role)) + " probe: " + event.text;
  }
  context_.effects.emplace_back(
      ProbeCounted{assignment_.spec.name, event.role, result, now - check->asked_at});
  const std::string_view excuse = context_.busy.excuse(check->asked_at);
  check->probe.on_result(check->running, result, now, !excuse.empty());
  check->excuse = check->probe.held() ? excuse : "";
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

std::string InstanceProbes::unready(const InstanceStatus& status, bool up) const {
  if (status.phase != Phase::Running) return "";
  if (status.excluded != Excluded::No) return exclusion_.why;
  if (starting()) {
    const bool said = !startup_->answer.empty() && up;
    return said ? "startup probe: " + startup_->answer : "";
  }
  return readiness_ ? readiness_->answer : "";
}

std::string InstanceProbes::unasked() const {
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

void InstanceProbes::on_phase(InstanceStatus& status, bool up) {
  status.blind = blind();
  status.probe = unready(status, up);
  unasked_.clear();
  tell_at_ = kNever;
}

bool InstanceProbes::update(InstanceStatus& status, bool up, Instant now) {
  const std::string dark = unasked();
  tell_at_ = kNever;
  const bool sight_changed = status.blind != blind();
  status.blind = blind();
  if (unready(status, up) == status.probe && dark == unasked_) return sight_changed;
  if (now < tell_not_before_) {
    tell_at_ = tell_not_before_;
    return sight_changed;
  }
  tell_gap_ = std::min(2 * tell_gap_, kTellGapMax);
  tell_not_before_ = now + tell_gap_;
  status.probe = unready(status, up);
  if (status.why == unasked_) status.why = dark;
  unasked_ = dark;
  return true;
}

std::vector<InstanceProbes::Action> InstanceProbes::take_actions(ProbeRole role, Instant now) {
  Probe& check = *check_of(role);
  std::vector<Action> actions;
  for (const health::ProbeEffect& effect : check.probe.take_effects()) {
    if (const auto* verdict = std::get_if<health::VerdictChanged>(&effect)) {
      actions.emplace_back(
          Verdict{role, verdict->passing, check.answer, check.resolved.termination_grace});
      continue;
    }
    const auto& start = std::get<health::StartCheck>(effect);
    check.running = start.id;
    check.asked = ++last_check_;
    check.asked_at = now;
    actions.emplace_back(RunProbe{
        assignment_.instance, role, check.asked, start.give_up_at - now, check.resolved, {}, {}});
  }
  return actions;
}

std::vector<InstanceProbes::Action> InstanceProbes::tick(ProbeRole role, Instant now) {
  std::optional<Probe>& check = check_of(role);
  if (!check || now < check->probe.deadline()) return {};
  check->probe.tick(now);
  return take_actions(role, now);
}

Instant InstanceProbes::deadline(bool ending) const {
  Instant next = tell_at_;
  if (startup_ && !ending) next = std::min(next, startup_->probe.deadline());
  if (liveness_ && !ending) next = std::min(next, liveness_->probe.deadline());
  if (readiness_) next = std::min(next, readiness_->probe.deadline());
  return next;
}

Instant InstanceProbes::ready_at() const {
  const bool passed = readiness_ && readiness_->probed && !readiness_->probed->failed;
  return passed ? readiness_->answered : Instant::min();
}

}  // namespace muster::agent
