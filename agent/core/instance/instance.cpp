#include "agent/core/instance/instance.h"

#include <algorithm>
#include <utility>

#include "base/model/legacy_texts.h"
#include "base/model/restart_escalation.h"
#include "base/policy/policy.h"
#include "base/wire/spec_size.h"

namespace muster::agent {
namespace {

constexpr Duration kSaveRetry = std::chrono::seconds(1);
constexpr std::int64_t kStartMaxMs = 3'600'000;
constexpr Duration kPostStartMax = std::chrono::minutes(10);

using health::ProbeRole;

}  // namespace

Instance::Instance(InstanceContext& context, rpc::Assignment assignment, std::uint32_t restarts,
                   Instant now)
    : context_(context),
      assignment_(std::move(assignment)),
      policy_(assignment_.spec.restart, restarts) {
  status_.instance = assignment_.instance;
  status_.restarts = restarts;
  assignment_.address = context_.address;
  assignment_.stopped_serving_at = assignment_.first_served_at = {};
  assignment_.gaps.clear();
  assignment_.owes_release = assignment_.owes_demote = false;
  if (assignment_.spec_digest == 0) assignment_.spec_digest = digest_of(spec());
  assignment_.spec = configuration::with_variables(spec(), variables_of(context_, assignment_));
  make_lease();
  if (lease_) lease_->on_assignment(assignment_);
  if (is_configured(spec())) files_.emplace(context_, assignment_, status_).begin(now);
  enter(Saving{false}, Phase::Starting, "", now);
  save();
}

Instance::Instance(InstanceContext& context, const workloads::StoredInstance& running, Duration age,
                   const std::optional<failover::ResumedGuard>& guard, Instant now)
    : context_(context),
      assignment_(running.assignment),
      policy_(assignment_.spec.restart, running.restarts) {
  status_.instance = assignment_.instance;
  status_.restarts = running.restarts;
  status_.pid = running.pid;
  start_time_ = running.start_time;
  if (assignment_.address.empty()) assignment_.address = context_.address;
  started_at_ = now - age;
  failures_.adopt(started_at_, assignment_);
  context_.effects.emplace_back(WatchProcess{status_.instance, status_.pid, start_time_,
                                             assignment_.spec, assignment_.index});
  post_start_due_ = running.post_start_due;
  probes_.set_started(running.started);
  status_.files.turn = assignment_.turn;
  if (is_configured(spec())) files_.emplace(context_, assignment_, status_).adopt(started_at_);
  if (post_start_due_) {  // the agent before died meanwhile
    follow(Progress::Up, "", now);
  } else {
    begin_probes(now, true);
    enter(Up{}, phase_up(), std::string(kAdopted), now);
    drain_.assume_listed();  // the masters keep to that until its probe says otherwise
  }
  adopt_lease(guard, running.may_be_active, now);
  if (assignment_.owes_release) owe_release();
  if (assignment_.owes_demote || role_.promoted()) owe_demote();
  if (assignment_.spec_digest == 0) assignment_.spec_digest = digest_of(spec());
}

Instance::Instance(InstanceContext& context, const workloads::StoredInstance& stored,
                   Ended /*ended*/, Instant now)
    : context_(context), assignment_(stored.assignment), policy_(assignment_.spec.restart) {
  status_.instance = assignment_.instance;
  status_.restarts = stored.restarts;
  status_.failed = true;
  status_.owes_release = assignment_.owes_release;
  if (assignment_.owes_release) make_lease();
  owe_release();
  enter(Over{}, Phase::Done, kUnwatched, now);
}

std::map<std::string, std::string> Instance::environment() const {
  std::map<std::string, std::string> env = assignment_.spec.env;
  env["MUSTER_CLUSTER"] = context_.cluster;
  for (auto& [name, value] : variables_of(context_, assignment_)) env[name] = std::move(value);
  env["MUSTER_TOKEN"] = std::to_string(assignment_.token);  // its older name
  env["MUSTER_FENCING_TOKEN"] = std::to_string(assignment_.token);
  for (const std::string& name : spec().uses) {
    const auto used = context_.cache.services.services.find(name);
    if (used == context_.cache.services.services.end())
      continue;  // no longer: of a hook or a probe
    env[discovery::variable_of(name)] =
        discovery::reached_at(name, used->second.terms, context_.naming);
  }
  if (files_) files_->add_variables(env);
  for (const FloatingAddress& address : floating_addresses(spec())) {
    const std::string ip = address.ip.substr(0, address.ip.find('/'));
    std::string& all = env["MUSTER_FLOATING_ADDRESSES"];
    if (all.empty()) env["MUSTER_FLOATING_ADDRESS"] = ip;
    all += (all.empty() ? "" : " ") + ip;
  }
  if (spec().group) {
    env["MUSTER_ROLE"] = role_.promoted() && !hooks_.any() ? "active" : "standby";
    std::string& members = env["MUSTER_MEMBERS"];
    for (const std::string& host : assignment_.members)
      members += (members.empty() ? "" : " ") + host;
  }
  return env;
}

void Instance::enter(Stage stage, Phase phase, std::string why, Instant now) {
  stage_ = std::move(stage);
  status_.excluded = phase == Phase::Ready ? probes_.exclusion().kind : Excluded::No;
  if (status_.excluded != Excluded::No) {
    phase = Phase::Running;
    why = "not ready: " + probes_.exclusion().why;
  }
  status_.was_ready = is_up() && phase == Phase::Running && progress_ == Progress::Up &&
                      (status_.was_ready || status_.phase == Phase::Ready);
  status_.cannot_start = false;
  status_.phase = phase;
  if (phase == Phase::Ready && !std::exchange(served_, true) && launched_at_ != kNever) {
    const auto took = std::chrono::ceil<std::chrono::milliseconds>(now - launched_at_).count();
    status_.start_ms = static_cast<std::uint32_t>(std::clamp<std::int64_t>(took, 1, kStartMaxMs));
  }
  status_.why = why.empty() && phase == Phase::Ready ? remark_ : std::move(why);
  status_.at = context_.wall.wall_at(now);
  status_.next_start = WallTime{};
  if (const auto* waiting = std::get_if<Waiting>(&stage_)) {
    status_.next_start = context_.wall.wall_at(waiting->restart_at);
  } else if (const auto* up = std::get_if<Up>(&stage_); up != nullptr && up->start_at != kNever) {
    status_.next_start = context_.wall.wall_at(up->start_at);
  }
  probes_.on_phase(status_, is_up());
  drain_.follow_status(now);
  if (over()) save_retry_at_ = kNever;  // nothing is left to be found again
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
}

void Instance::blame_node() {
  if (over() || std::exchange(status_.cannot_start, true)) return;
  context_.effects.emplace_back(StatusChanged{status_, spec().name, true});
}

void Instance::save() {
  save_retry_at_ = kNever;
  assignment_.owes_release = lease_ && lease_->owes_on_release() && repeats_release(assignment_);
  assignment_.owes_demote = lease_ && lease_->final_demote().is_owed();
  workloads::StoredInstance stored{assignment_, status_.pid, start_time_, status_.restarts,
                                   post_start_due_};
  stored.started = probes_.has_started();
  stored.assignment.turn = status_.files.turn;
  stored.may_be_active = role_.promoted() && spec().group;
  ++saves_;
  stored.assignment.active =
      status_.standing ==
      Standing::Active;  // what the next agent must know of a process that it finds
  context_.effects.emplace_back(SaveInstance{std::move(stored)});
}

void Instance::on(const InstanceSaved& event, Instant now) {
  if (over()) return;
  saves_ = std::max(saves_ - 1, 0);
  if (saves_ == 0) start_promote_hook(event.saved, now);
  if (files_ && saves_ == 0 && files_->is_storing()) {
    files_->on_stored();
    // Also where the disk fails: it has run, or was stored, before.
    if (std::holds_alternative<Awaiting>(stage_)) launch(now);
  }
  const auto* first = std::get_if<Saving>(&stage_);
  if (first != nullptr && first->unwanted) return enter(Over{}, Phase::Stopped, "", now);
  if (!event.saved) {
    save_retry_at_ = now + kSaveRetry;
    if (first == nullptr) return;
    // An earlier agent has stored it, and a full disk must not keep it down after a reboot.
    if (status_.restarts != 0 && !lease_ && spec().restart.when == RestartWhen::Always)
      return launch(now);
    enter(Saving{false}, Phase::Backoff, "not started: " + event.saved.error().text, now);
    return blame_node();
  }
  if (first != nullptr && saves_ == 0) launch(now);
}

void Instance::on(const ProcessStarted& event, Instant now) {
  const auto* launching = std::get_if<Launching>(&stage_);
  if (event.attempt != attempt_ || launching == nullptr) return;
  const bool unwanted = launching->unwanted;
  stage_ = Up{};
  end_awaited();
  failed_starts_ = 0;
  status_.pid = event.pid;
  start_time_ = event.start_time;
  started_at_ = now;
  post_start_due_ = !spec().post_start.empty();
  assignment_.was_found_running |= event.was_running;
  save();
  if (unwanted) return stop(now);
  if (spec().exclusive && !lease_->term().held(now)) return fence(now);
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
  if (anew) probes_.set_started(false);
  if (is_paused() && (!same || anew)) fence(now);  // that process is not frozen
  // Every start makes a standby, unless a promote that still runs has reached the new process.
  const bool again = event.progress != Progress::Ending && (anew || progress_ == Progress::Ending);
  const bool amid = again && event.progress != Progress::Restarting && hooks_.is(Hook::Promote);
  const bool steps_back = again && !amid && role_.promoted();
  if (steps_back) {
    lease_->final_demote().take_over(hooks_);
    role_.step_back();
  }
  if (!same || steps_back) save();
  if (std::holds_alternative<Ending>(stage_)) return;
  if (amid) return unfit("it was restarted during its promotion", now);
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
  if (remark_.empty() && policy_.keeps_exiting()) remark_ = kKeepsExiting;
  probes_.drop();
  // Until a member has stepped back, only the end of such a hook says what it is.
  const bool turns = hooks_.is(Hook::Promote) || hooks_.is(Hook::Demote);
  if (turns ? !role_.promoted() : progress != Progress::Up) hooks_.drop();
  switch (progress) {
    case Progress::Starting: return enter(Up{}, Phase::Starting, why, now);
    case Progress::Restarting: return enter(Up{}, Phase::Backoff, why, now);
    case Progress::Ending: return enter(Up{}, Phase::Running, why, now);
    case Progress::Stopped: return enter(Up{now + spec().restart.cap}, Phase::Backoff, why, now);
    case Progress::Up: break;
  }
  if (!post_start_due_) return serve(now);
  if (hooks_.any()) return;
  enter(Up{}, Phase::Running, "postStart runs", now);
  begin_hook(Hook::PostStart, now + kPostStartMax, now);
}

void Instance::serve(Instant now) {
  begin_probes(now, false);
  enter(Up{}, phase_up(), "", now);
}

void Instance::on(const ProcessNotStarted& event, Instant now) {
  const auto* launching = std::get_if<Launching>(&stage_);
  if (event.attempt != attempt_ || launching == nullptr) return;
  end_awaited();
  if (launching->unwanted) return enter(Over{}, Phase::Stopped, "", now);
  if (event.has_downloaded) {
    status_.asks_to_begin = true;
    return launch(now);
  }
  const Code code = event.error.code;
  const std::string& text = event.error.text;
  if (code == Code::Timeout && spec().exclusive) return launch(now);  // StartProcess::not_after
  if (code == Code::Exhausted || code == Code::Internal) {
    // The machine could not do it now; the workload may be in order.
    go_on(policy_.on_not_started(now), "not started: " + text, now);
    if (++failed_starts_ > 1) blame_node();
    return;
  }
  // Nobody but an operator can fix this, but what is missing may be mounted or installed later.
  ++status_.restarts;
  enter(Waiting{now + policy_.on_refused()}, Phase::Refused, text, now);
}

void Instance::retry_refused(Instant now) {
  auto* waiting = status_.phase == Phase::Refused ? std::get_if<Waiting>(&stage_) : nullptr;
  if (waiting != nullptr) waiting->restart_at = now;
}

bool Instance::runs() const {
  return std::holds_alternative<Up>(stage_) || std::holds_alternative<Ending>(stage_);
}

void Instance::signal(Signal signal) {
  if (assignment_.released) signal = Signal::Release;
  context_.effects.emplace_back(
      SignalProcess{status_.instance, status_.pid, start_time_, signal, assignment_.spec});
}

void Instance::keep_adopted_unit(bool is_handover_over) {
  const bool has_no_successor = spec().on_every_node || class_of(spec()) == WorkloadClass::Local ||
                                (is_handover_over && std::holds_alternative<Up>(stage_));
  assignment_.released |= assignment_.was_found_running && !lease_ && has_no_successor;
}

void Instance::stop(Instant now) {
  if (auto* saving = std::get_if<Saving>(&stage_); saving != nullptr && !unsaved()) {
    saving->unwanted = true;  // InstanceSaved goes on
    return exit_wait_.begin(now);
  }
  if (auto* launching = std::get_if<Launching>(&stage_)) {
    // Its answer goes on; whoever starts it need not.
    if (!std::exchange(launching->unwanted, true)) signal(Signal::Terminate);
    return exit_wait_.begin(now);
  }
  if (is_paused() && needs().processes) fence(now);
  const auto* ending = std::get_if<Ending>(&stage_);
  if (over() || (ending != nullptr && ending->kill_reason.empty())) return;
  probes_.drop_fatal();  // their failures no longer count
  if (!runs()) return enter(Over{}, Phase::Stopped, "", now);
  if (ending != nullptr && ending->fenced)
    return enter(Ending{ending->kill_at, {}, {}, true}, Phase::Stopping, "", now);
  begin_planned_stop("", now);
}

void Instance::on(const ProcessExited& event, Instant now) {
  if (!runs() || event.pid != status_.pid) return;
  end_awaited();
  status_.pid = 0;
  start_time_ = 0;
  probes_.set_started(false);
  // Else the next agent adopts it until its driver answers. That a process is gone, it sees itself.
  if (spec().driver != "process" && spec().restart.when != RestartWhen::Never) save();
  probes_.drop();
  if (lease_) lease_->final_demote().take_over(hooks_);
  hooks_.drop();
  if (is_paused()) lease_->end_pause();
  note_kill(event.killed_after, now);
  const auto* ending = std::get_if<Ending>(&stage_);
  const bool demoted = ending == nullptr && status_.standing == Standing::Demoting;  // by its hook
  role_.step_back();
  if (demoted) return launch(now);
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
  if (ending->kill_reason.empty()) return enter(Over{}, Phase::Stopped, event.how + remark, now);
  if (ending->is_final) {
    status_.failed = true;
    return enter(Over{}, Phase::Done, ending->kill_reason, now);
  }
  const bool runs_once =
      spec().restart.when == RestartWhen::Never && (spec().job || !ending->planned);
  if (runs_once || (!ending->fenced && !ending->planned))
    return ended(true, ending->kill_reason + remark, now);
  enter(Awaiting{}, Phase::Starting, ending->kill_reason, now);
  launch(now);
}

void Instance::ended(bool failed, const std::string& how, Instant now) {
  const std::string why = how.empty() ? std::string(kUnwatched) : how;
  const auto next = policy_.on_exit(failed || how.empty(), now - started_at_, now, served_);
  if (next.next == workloads::AfterExit::Next::Continue) return launch(now);
  if (next.next != workloads::AfterExit::Next::Done) return go_on(next, why, now);
  status_.failed = failed || how.empty();  // an unknown outcome is not a success
  enter(Over{}, Phase::Done, why, now);
}

void Instance::go_on(const workloads::AfterExit& next, const std::string& why, Instant now) {
  if (next.next == workloads::AfterExit::Next::Start) {
    enter(Waiting{now + next.wait}, Phase::Backoff, why, now);
    return follow_dependencies(now);
  }
  const std::uint32_t attempts = spec().restart.attempts;
  give_up(
      "after " + std::to_string(attempts) + (attempts == 1 ? " restart: " : " restarts: ") + why,
      now);
}

// What follows is the coordinator's: base/model/restart_escalation.h.
void Instance::give_up(const std::string& why, Instant now) {
  status_.failed = true;
  enter(Over{}, Phase::Done, "given up " + why, now);
}

void Instance::kill_for_restart(Duration grace, const std::string& why, Instant now) {
  enter(Ending{.kill_at = now + grace, .kill_reason = why, .grace = grace}, Phase::Running, why,
        now);
  terminate(now + grace, now);
}

void Instance::tick(Instant now) {
  if (now >= save_retry_at_) save();
  const auto* waiting = std::get_if<Waiting>(&stage_);
  if (waiting != nullptr && now >= waiting->restart_at) {
    if (status_.phase != Phase::Refused) ++status_.restarts;  // that was counted when it failed
    launch(now);
  }
  if (const auto* up = std::get_if<Up>(&stage_); up != nullptr && now >= up->start_at)
    start_stopped(now);
  tick_drain(now);
  auto* ending = std::get_if<Ending>(&stage_);
  if (ending != nullptr && now >= ending->kill_at) kill_overdue(*ending, now);
  if (ending == nullptr) {
    carry_out(probes_.tick(ProbeRole::Startup, now), now);
    carry_out(probes_.tick(ProbeRole::Liveness, now), now);
  }
  follow_hooks(now);
  carry_out(probes_.tick(ProbeRole::Readiness, now), now);
  tick_hook(now);
  role_.tick(now);
  if (probes_.is_report_due(now)) report_probes(now);
  tick_end(now);
}

Instant Instance::deadline() const {
  const auto* ending = std::get_if<Ending>(&stage_);
  Instant next = std::min(
      {save_retry_at_, probes_.deadline(ending != nullptr), hooks_.deadline(), end_deadline()});
  if (follows_files()) next = std::min(next, files_->deadline());
  if (ending != nullptr) next = std::min(next, ending->kill_at);
  if (ending != nullptr && ending->draining) next = std::min(next, drain_ends(*ending));
  if (const auto* waiting = std::get_if<Waiting>(&stage_)) {
    next = std::min(next, waiting->restart_at);
  }
  if (const auto* up = std::get_if<Up>(&stage_)) next = std::min(next, up->start_at);
  if (lease_) next = std::min({next, lease_->deadline(), role_.deadline()});
  return next;
}

}  // namespace muster::agent
