#include "agent/core/instance.h"

#include <algorithm>
#include <utility>

#include "base/ladder.h"
#include "base/overloaded.h"
#include "failover/reconcile.h"
#include "workloads/container.h"

namespace muster::agent {
namespace {

constexpr Duration kSaveRetry = std::chrono::seconds(1);
constexpr Duration kKillRepeat = std::chrono::seconds(1);
constexpr Duration kTellFirst = std::chrono::seconds(1);  // a start of less than that is no news
constexpr Duration kTellGapMax = std::chrono::seconds(64);
constexpr Duration kPostStartMax = std::chrono::minutes(10);

// With all its checks.
Duration longest_start(const ProbeSpec& startup) {
  const Duration each = std::max(startup.period, startup.timeout);
  return startup.initial_delay + each * startup.failure_threshold + startup.timeout;
}

// Where a copy takes connections on this port: a container may do so on one address only.
std::string served_at(const WorkloadSpec& spec, std::uint16_t port, const std::string& node) {
  for (const workloads::PublishedPort& one : workloads::published_ports(spec)) {
    const bool everywhere = one.address.empty() || one.address == "0.0.0.0";
    if (one.node == port && !one.udp && !everywhere) return one.address;
  }
  return node;
}

constexpr const char* kUnwatched = "ended while no agent watched";

using health::CheckResult;
using health::ProbeRole;

}  // namespace

Instance::Instance(InstanceContext& context, rpc::Assignment assignment, std::uint32_t restarts,
                   Instant now)
    : context_(context),
      assignment_(std::move(assignment)),
      policy_(assignment_.spec.restart, restarts) {
  status_.instance = assignment_.instance;
  status_.restarts = restarts;
  enter(Saving{false}, Phase::Starting, "", now);
  save();
}

Instance::Instance(InstanceContext& context, const workloads::StoredInstance& running, Duration age,
                   Instant now)
    : context_(context),
      assignment_(running.assignment),
      policy_(assignment_.spec.restart, running.restarts) {
  status_.instance = assignment_.instance;
  status_.restarts = running.restarts;
  status_.pid = running.pid;
  start_time_ = running.start_time;
  started_at_ = now - age;
  context_.effects.emplace_back(
      WatchProcess{status_.instance, status_.pid, start_time_, assignment_.spec});
  post_start_due_ = running.post_start_due;
  if (post_start_due_) {  // the agent before died meanwhile
    follow(Progress::Up, "", now);
    return;
  }
  make_checks(now, true);
  enter(Up{}, phase_up(), std::string(failover::kAdopted), now);
}

Instance::Instance(InstanceContext& context, const workloads::StoredInstance& stored,
                   Ended /*ended*/, Instant now)
    : context_(context), assignment_(stored.assignment), policy_(assignment_.spec.restart) {
  status_.instance = assignment_.instance;
  status_.restarts = stored.restarts;
  enter(Over{}, Phase::Done, kUnwatched, now);
}

std::map<std::string, std::string> Instance::environment() const {
  std::map<std::string, std::string> env = assignment_.spec.env;
  env["MUSTER_CLUSTER"] = context_.cluster;
  env["MUSTER_NODE"] = context_.node;
  env["MUSTER_ADDRESS"] = context_.address;
  env["MUSTER_WORKLOAD"] = assignment_.spec.name;
  env["MUSTER_INSTANCE_ID"] = std::to_string(status_.instance);
  env["MUSTER_TOKEN"] = std::to_string(assignment_.token);  // its older name
  env["MUSTER_FENCING_TOKEN"] = std::to_string(assignment_.token);
  if (assignment_.spec.port != 0) env["MUSTER_PORT"] = std::to_string(assignment_.spec.port);
  return env;
}

void Instance::enter(Stage stage, Phase phase, std::string why, Instant now) {
  stage_ = std::move(stage);
  status_.phase = phase;
  status_.why = why.empty() && phase == Phase::Ready ? remark_ : std::move(why);
  status_.at = context_.wall.wall_at(now);
  status_.next_start = WallTime{};
  if (const auto* waiting = std::get_if<Waiting>(&stage_)) {
    status_.next_start = context_.wall.wall_at(waiting->restart_at);
  }
  status_.probe = unready();
  unasked_.clear();
  tell_at_ = kNever;
  if (over()) save_retry_at_ = kNever;  // nothing is left to be found again
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
}

void Instance::save() {
  save_retry_at_ = kNever;
  context_.effects.emplace_back(SaveInstance{workloads::StoredInstance{
      assignment_, status_.pid, start_time_, status_.restarts, post_start_due_}});
}

void Instance::on(const InstanceSaved& event, Instant now) {
  if (over()) return;
  const auto* first = std::get_if<Saving>(&stage_);
  if (first != nullptr && first->unwanted) return enter(Over{}, Phase::Stopped, "", now);
  if (!event.saved) {
    save_retry_at_ = now + kSaveRetry;
    if (first == nullptr) return;
    return enter(Saving{false}, Phase::Backoff, "not started: " + event.saved.error().text, now);
  }
  if (first != nullptr) launch(now);
}

void Instance::launch(Instant now) {
  if (status_.phase != Phase::Starting) enter(Launching{false}, Phase::Starting, "", now);
  stage_ = Launching{false};
  context_.effects.emplace_back(
      StartProcess{status_.instance, ++attempt_, assignment_.spec, environment()});
}

void Instance::on(const ProcessStarted& event, Instant now) {
  const auto* launching = std::get_if<Launching>(&stage_);
  if (event.attempt != attempt_ || launching == nullptr) return;
  const bool unwanted = launching->unwanted;
  stage_ = Up{};
  status_.pid = event.pid;
  start_time_ = event.start_time;
  started_at_ = now;
  post_start_due_ = !spec().post_start.empty();
  save();
  if (unwanted) return stop(now);
  follow(event.progress, "", now);
}

void Instance::on(const ProcessChanged& event, Instant now) {
  if (std::holds_alternative<Launching>(stage_)) {  // how far its start is
    if (event.why != status_.why) enter(Stage(stage_), Phase::Starting, event.why, now);
    return;
  }
  if (!runs()) return;
  const bool same = event.pid == status_.pid && event.start_time == start_time_;
  status_.pid = event.pid;
  start_time_ = event.start_time;
  status_.restarts += event.restarts;
  const bool anew = event.restarts != 0 || event.progress != Progress::Up;  // also by hand
  if (anew) post_start_due_ = !spec().post_start.empty();
  if (!same) save();
  if (std::holds_alternative<Ending>(stage_)) return;
  if (same && event.progress == progress_ && event.restarts == 0) {
    if (progress_ != Progress::Up || event.why == remark_) return;
    remark_ = event.why;
    if (status_.phase == Phase::Ready) enter(Up{}, Phase::Ready, "", now);
    return;
  }
  if (event.progress == Progress::Starting || event.progress == Progress::Up) started_at_ = now;
  follow(event.progress, event.why, now);
}

void Instance::follow(Progress progress, const std::string& why, Instant now) {
  progress_ = progress;
  remark_ = progress == Progress::Up ? why : "";
  drop_checks();
  if (progress != Progress::Up) drop_hook();
  switch (progress) {
    case Progress::Starting: return enter(Up{}, Phase::Starting, why, now);
    case Progress::Restarting: return enter(Up{}, Phase::Backoff, why, now);
    case Progress::Ending: return enter(Up{}, Phase::Running, why, now);
    case Progress::Up: break;
  }
  if (!post_start_due_) return serve(now);
  if (hook_) return;
  enter(Up{}, Phase::Running, "postStart runs", now);
  begin_hook(Hook::PostStart, now + kPostStartMax, now);
}

void Instance::serve(Instant now) {
  make_checks(now, false);
  enter(Up{}, phase_up(), "", now);
}

void Instance::on(const ProcessNotStarted& event, Instant now) {
  const auto* launching = std::get_if<Launching>(&stage_);
  if (event.attempt != attempt_ || launching == nullptr) return;
  if (launching->unwanted) return enter(Over{}, Phase::Stopped, "", now);
  const RestartSpec& restart = assignment_.spec.restart;
  const auto& [code, text] = event.error;
  if (code == Code::Exhausted || code == Code::Internal) {
    // The machine could not do it now; the workload may be in order.
    return go_on(policy_.on_not_started(now), "not started: " + text, now);
  }
  // Nobody but an operator can mend this, but what is missing may be mounted or installed later.
  ++status_.restarts;
  enter(Waiting{now + restart.cap}, Phase::Refused, text, now);
}

bool Instance::runs() const {
  return std::holds_alternative<Up>(stage_) || std::holds_alternative<Ending>(stage_);
}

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
    resolved.host = served_at(assignment_.spec, resolved.port, context_.address);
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
  tell_gap_ = kTellFirst;
  tell_not_before_ = now + kTellFirst;
  const std::optional<ProbeSpec>& startup = assignment_.spec.startup;
  // What runs for longer than a start may take has started: else it would have been ended.
  if (startup && (!adopted || now - started_at_ <= longest_start(*startup))) {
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
  if (!spec.readiness) return;
  ProbeSpec readiness = *spec.readiness;
  if (adopted) readiness.initial_delay = Duration::zero();
  make_check(readiness, ProbeRole::Readiness, since, adopted);
}

void Instance::signal(Signal signal) {
  context_.effects.emplace_back(
      SignalProcess{status_.instance, status_.pid, start_time_, signal, assignment_.spec});
}

void Instance::stop(Instant now) {
  if (auto* saving = std::get_if<Saving>(&stage_); saving != nullptr && !unsaved()) {
    saving->unwanted = true;  // InstanceSaved goes on
    return;
  }
  if (auto* launching = std::get_if<Launching>(&stage_)) {
    // Its answer goes on; whoever starts it need not.
    if (!std::exchange(launching->unwanted, true)) signal(Signal::Terminate);
    return;
  }
  const auto* ending = std::get_if<Ending>(&stage_);
  if (over() || (ending != nullptr && ending->doom.empty())) return;
  startup_.reset();  // their failures no longer count
  liveness_.reset();
  if (!runs()) return enter(Over{}, Phase::Stopped, "", now);
  const Instant kill_at = now + assignment_.spec.stop_grace;
  const bool told = ending != nullptr && !hook_;  // its preStop has ended
  enter(Ending{kill_at, {}}, Phase::Stopping, "", now);
  told ? signal(Signal::Terminate) : terminate(kill_at, now);
}

void Instance::on(const ProcessExited& event, Instant now) {
  if (!runs() || event.pid != status_.pid) return;
  status_.pid = 0;
  start_time_ = 0;
  // Else the next agent adopts it until its driver answers. That a process is gone, it sees itself.
  if (spec().driver != "process" && spec().restart.when != RestartWhen::Never) save();
  drop_checks();
  drop_hook();
  const auto* ending = std::get_if<Ending>(&stage_);
  if (ending == nullptr && event.next == ProcessExited::Next::Nothing) {
    return enter(Over{}, Phase::Done, event.how, now);
  }
  if (ending == nullptr && event.next == ProcessExited::Next::GiveUp) {
    const RestartSpec& restart = spec().restart;
    if (restart.when == RestartWhen::Never) return ended(true, event.how, now);
    const bool ladder = restart.attempts != 0 || moves_of(spec()) != 0;
    if (ladder) return give_up("by its driver: " + event.how, now);
    ++status_.restarts;  // what it takes to go on is an operator's, as with one that is refused
    return enter(Waiting{now + assignment_.spec.restart.cap}, Phase::Refused, event.how, now);
  }
  if (ending == nullptr) return ended(event.failed, event.how, now);
  const std::string remark = ending->remark.empty() ? "" : "; " + ending->remark;
  if (ending->doom.empty()) return enter(Over{}, Phase::Stopped, event.how + remark, now);
  ended(true, ending->doom + remark, now);
}

void Instance::ended(bool failed, const std::string& how, Instant now) {
  const std::string why = how.empty() ? std::string(kUnwatched) : how;
  const auto next = policy_.on_exit(failed || how.empty(), now - started_at_, now);
  if (next.next != workloads::AfterExit::Next::Done) return go_on(next, why, now);
  status_.failed = failed && !how.empty();  // of what nobody saw end, nobody knows
  enter(Over{}, Phase::Done, why, now);
}

void Instance::go_on(const workloads::AfterExit& next, const std::string& why, Instant now) {
  if (next.next == workloads::AfterExit::Next::Start) {
    return enter(Waiting{now + next.wait}, Phase::Backoff, why, now);
  }
  const std::uint32_t attempts = spec().restart.attempts;
  give_up(
      "after " + std::to_string(attempts) + (attempts == 1 ? " restart: " : " restarts: ") + why,
      now);
}

// What follows is the coordinator's: base/ladder.h.
void Instance::give_up(const std::string& why, Instant now) {
  status_.failed = true;
  enter(Over{}, Phase::Done, "given up " + why, now);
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
  context_.effects.emplace_back(
      ProbeCounted{assignment_.spec.name, event.role, result, now - check->asked_at});
  const std::string_view excuse = context_.busy.excuse(check->asked_at);
  check->probe.on_result(check->running, result, now, !excuse.empty());
  check->excuse = check->probe.held() ? excuse : "";
  take_check_effects(check, event.role, now);
  tell_checks(now);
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
  begin_checks(now, false);
  if (!readiness_) enter(Up{}, Phase::Ready, "", now);
}

void Instance::doom(ProbeRole role, const std::string& answer, Instant now) {
  if (!runs()) return;
  const Duration own = check_of(role)->resolved.termination_grace;
  const Duration grace = own != Duration{0} ? own : assignment_.spec.stop_grace;
  doom(grace, std::string(to_text(role)) + " probe failed: " + answer, now);
}

void Instance::doom(Duration grace, const std::string& why, Instant now) {
  enter(Ending{now + grace, why}, Phase::Running, why, now);
  terminate(now + grace, now);
}

void Instance::tick_check(std::optional<Check>& check, ProbeRole role, Instant now) {
  if (!check || now < check->probe.deadline()) return;
  check->probe.tick(now);
  take_check_effects(check, role, now);
}

void Instance::tick(Instant now) {
  if (now >= save_retry_at_) save();
  const auto* waiting = std::get_if<Waiting>(&stage_);
  if (waiting != nullptr && now >= waiting->restart_at) {
    if (status_.phase != Phase::Refused) ++status_.restarts;  // that was counted when it failed
    launch(now);
  }
  auto* ending = std::get_if<Ending>(&stage_);
  if (ending != nullptr && now >= ending->kill_at) {
    ending->kill_at = now + kKillRepeat;  // a process in uninterruptible sleep takes its time
    drop_hook();
    signal(Signal::Kill);
  }
  if (ending == nullptr) {
    tick_check(startup_, ProbeRole::Startup, now);
    tick_check(liveness_, ProbeRole::Liveness, now);
  }
  tick_check(readiness_, ProbeRole::Readiness, now);
  tick_hook(now);
  if (now >= tell_at_) tell_checks(now);
}

Instant Instance::deadline() const {
  Instant next = std::min(save_retry_at_, tell_at_);
  const auto* ending = std::get_if<Ending>(&stage_);
  if (ending != nullptr) next = std::min(next, ending->kill_at);
  if (const auto* waiting = std::get_if<Waiting>(&stage_)) {
    next = std::min(next, waiting->restart_at);
  }
  if (hook_) next = std::min(next, hook_->overdue_at);
  if (startup_ && ending == nullptr) next = std::min(next, startup_->probe.deadline());
  if (liveness_ && ending == nullptr) next = std::min(next, liveness_->probe.deadline());
  if (readiness_) next = std::min(next, readiness_->probe.deadline());
  return next;
}

}  // namespace muster::agent
