// The part of Instance that has its probes asked, and acts on their verdicts.
#include <algorithm>
#include <utility>

#include "agent/core/instance.h"
#include "base/hosts.h"
#include "base/overloaded.h"
#include "workloads/container.h"

namespace muster::agent {
namespace {

constexpr Duration kTellFirst = std::chrono::seconds(1);  // a start of less than that is no news
constexpr Duration kTellGapMax = std::chrono::seconds(64);

// With all its checks.
Duration longest_start(const ProbeSpec& startup) {
  const Duration each = std::max(startup.period, startup.timeout);
  return startup.initial_delay + each * startup.failure_threshold + startup.timeout;
}

// group.check stands for one.
std::optional<ProbeSpec> readiness_of(const WorkloadSpec& spec) {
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

bool Instance::starting() const { return startup_ && !startup_->probe.passing(); }

Phase Instance::phase_up() const {
  return starting() || readiness_ ? Phase::Running : Phase::Ready;
}

std::optional<Instance::Check>& Instance::check_of(ProbeRole role) {
  return role == ProbeRole::Startup    ? startup_
         : role == ProbeRole::Liveness ? liveness_
                                       : readiness_;
}

// Pre: it has such a probe.
void Instance::make_check(const ProbeSpec& spec, ProbeRole role, Instant since, bool spread) {
  ProbeSpec resolved = spec;
  if (resolved.port == 0) resolved.port = assignment_.spec.port;
  if (resolved.host.empty()) {
    resolved.host = workloads::served_at(assignment_.spec, resolved.port, context_.address);
  }
  check_of(role).emplace(
      Check{health::Probe(resolved, role, since, context_.rng, spread), resolved});
}

void Instance::drop_checks() {
  startup_.reset();
  liveness_.reset();
  readiness_.reset();
}

void Instance::make_checks(Instant now, bool adopted) {
  drop_checks();
  if (assignment_.unmanaged) return;
  tell_gap_ = kTellFirst;
  tell_not_before_ = now + kTellFirst;
  const std::optional<ProbeSpec>& startup = assignment_.spec.startup;
  // What runs for longer than a start may take has started: else it would have been ended.
  if (startup && (!adopted || (!started_ && now - started_at_ <= longest_start(*startup)))) {
    return make_check(*startup, ProbeRole::Startup, started_at_);
  }
  begin_checks(now, adopted);
}

void Instance::begin_checks(Instant now, bool adopted) {
  const WorkloadSpec& spec = assignment_.spec;
  // It ran before this agent did, so it may be ready; but it may have begun just before, so it is
  // not killed. There may be thousands, and they are not asked all at once.
  const Instant since = adopted ? now : started_at_;
  if (spec.liveness) make_check(*spec.liveness, ProbeRole::Liveness, since, adopted);
  std::optional<ProbeSpec> readiness = readiness_of(spec);
  if (!readiness) return;
  if (adopted) readiness->initial_delay = Duration::zero();
  make_check(*readiness, ProbeRole::Readiness, since, adopted);
}

void Instance::on(const CheckEnded& event, bool late, Instant now) {
  std::optional<Check>& check = check_of(event.role);
  if (!check || check->asked != event.id) return;
  const CheckResult result = late ? CheckResult::NotMade : event.result;
  if (!late) {
    const bool may_warn = check->resolved.kind == ProbeKind::Http;
    check->answer = result != CheckResult::Passed || may_warn ? event.text : "";
    check->result = result;
  }
  if (result != CheckResult::NotMade) {
    check->answered = check->asked_at;
    check->probed = {now - check->asked_at, result == CheckResult::Failed, event.certificate_ends};
  }
  context_.effects.emplace_back(
      ProbeCounted{assignment_.spec.name, event.role, result, now - check->asked_at});
  const std::string_view excuse = context_.busy.excuse(check->asked_at);
  check->probe.on_result(check->running, result, now, !excuse.empty());
  check->excuse = check->probe.held() ? excuse : "";
  take_check_effects(check, event.role, now);
  tell_checks(now);
}

std::optional<Probed> Instance::probed() const {
  std::optional<Probed> worst;
  for (const std::optional<Check>* one : {&startup_, &liveness_, &readiness_}) {
    const std::optional<Probed> last = *one ? (*one)->probed : std::nullopt;
    if (last) worst = worse_of(worst.value_or(*last), *last);
  }
  return worst;
}

std::string Instance::unready() const {
  if (status_.phase != Phase::Running) return "";
  if (starting()) {
    const bool said = !startup_->answer.empty() && std::holds_alternative<Up>(stage_);
    return said ? "startup probe: " + startup_->answer : "";
  }
  return readiness_ ? readiness_->answer : "";
}

std::string Instance::unasked() const {
  for (const std::optional<Check>* one : {&startup_, &liveness_}) {
    if (!*one || (*one)->excuse.empty()) continue;
    const std::string_view role =
        to_text(one == &startup_ ? ProbeRole::Startup : ProbeRole::Liveness);
    return std::string(role) + " probe fails, which does not count while " +
           std::string((*one)->excuse);
  }
  const bool asked = !liveness_ || liveness_->result != CheckResult::NotMade;
  if (!asked) return "liveness unknown: " + liveness_->answer;
  for (const std::optional<Check>* one : {&liveness_, &readiness_, &startup_}) {
    const bool warns = *one && (*one)->result == CheckResult::Passed && !(*one)->answer.empty();
    if (warns) return (*one)->answer;
  }
  return "";
}

void Instance::tell_checks(Instant now) {
  const std::string dark = unasked();
  tell_at_ = kNever;
  if (unready() == status_.probe && dark == unasked_) return;
  if (now < tell_not_before_) {
    tell_at_ = tell_not_before_;
    return;
  }
  tell_gap_ = std::min(2 * tell_gap_, kTellGapMax);
  tell_not_before_ = now + tell_gap_;
  status_.probe = unready();
  if (status_.why == unasked_) status_.why = dark;
  unasked_ = dark;
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
}

void Instance::take_check_effects(std::optional<Check>& check, ProbeRole role, Instant now) {
  for (const health::ProbeEffect& effect : check->probe.take_effects()) {
    std::visit(Overloaded{[&](const health::StartCheck& start) {
                            check->running = start.id;
                            check->asked = ++last_check_;
                            check->asked_at = now;
                            RunCheck order{status_.instance,
                                           role,
                                           check->asked,
                                           start.give_up_at - now,
                                           check->resolved,
                                           {},
                                           {}};
                            if (order.probe.kind == ProbeKind::Exec) {
                              order.spec = assignment_.spec;
                              order.env = environment();
                            }
                            context_.effects.emplace_back(std::move(order));
                          },
                          [&](const health::VerdictChanged& verdict) {
                            on_verdict(role, verdict.passing, check->answer, now);
                          }},
               effect);
  }
}

void Instance::on_verdict(ProbeRole role, bool passing, const std::string& answer, Instant now) {
  if (role == ProbeRole::Readiness) {
    if (!std::holds_alternative<Up>(stage_)) return;
    if (status_.phase == Phase::Running && passing) enter(Up{}, Phase::Ready, "", now);
    if (status_.phase == Phase::Ready && !passing) {
      enter(Up{}, Phase::Running, "not ready: " + answer, now);
    }
    return;
  }
  if (!passing) return doom(role, answer, now);
  if (role != ProbeRole::Startup || !std::holds_alternative<Up>(stage_)) return;
  started_ = true;
  save();
  begin_checks(now, false);
  if (!readiness_) enter(Up{}, Phase::Ready, "", now);
}

void Instance::doom(ProbeRole role, const std::string& answer, Instant now) {
  if (!runs()) return;
  const Duration own = check_of(role)->resolved.termination_grace;
  const Duration grace = own != Duration{0} ? own : assignment_.spec.stop_grace;
  doom(grace, std::string(to_text(role)) + " probe failed: " + answer, now);
}

void Instance::tick_check(std::optional<Check>& check, ProbeRole role, Instant now) {
  if (!check || now < check->probe.deadline()) return;
  check->probe.tick(now);
  take_check_effects(check, role, now);
}

}  // namespace muster::agent
