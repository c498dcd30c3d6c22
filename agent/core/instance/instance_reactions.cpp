// Reacts to the results of an instance's probes, hooks and files.
#include <algorithm>
#include <utility>

#include "agent/core/instance/instance.h"
#include "base/quantity.h"

namespace muster::agent {

// --- probes ---

Phase Instance::phase_up() const {
  return probes_.starting() || probes_.has_readiness() ? Phase::Running : Phase::Ready;
}

void Instance::on(const ProbeEnded& event, bool late, Instant now) {
  if (!probes_.on(event, late, now)) return;
  failures_.on_failing_since(probes_.failing_since());
  carry_out(probes_.take_actions(event.role, now), now);
  report_probes(now);
  if (event.result != health::CheckResult::Failed) return;
  record_failures(now);
  if (failures_.on_failed_probe(quotable(event.body), now)) report_failures();
}

bool Instance::exclude(const Exclusion& exclusion, Instant now) {
  if (exclusion == probes_.exclusion()) return false;
  probes_.set_exclusion(exclusion);
  if (is_up() && (status_.phase == Phase::Ready || status_.excluded != Excluded::No))
    enter(Up{}, Phase::Ready, "", now);
  return true;
}

void Instance::on(const OutputRead& event, Instant /*now*/) {
  if (failures_.on_output(quotable(event.text))) report_failures();
}

// An instance that ended while no agent ran has no `files_`, so its secrets cannot be hidden.
std::string Instance::quotable(const std::string& output) {
  if (files_) return files_->quotable(output);
  return is_configured(spec()) ? "" : output;
}

void Instance::record_failures(Instant now) {
  const Instant lease_ends = lease_ ? lease_->term().ends() : Instant::min();
  if (failures_.follow(spec(), lease_ends == Instant::min() ? kNever : lease_ends, now))
    report_failures();
  if (failures_.store_in(assignment_) && !over()) save();
}

// Updates the instance's queued StatusChanged if there is one. The phase change that caused the
// failure is usually still in the queue.
void Instance::report_failures() {
  constexpr std::ptrdiff_t kEffectsSearched = 16;
  std::vector<InstanceEffect>& effects = context_.effects;
  const auto end = effects.rbegin() + std::min(std::ssize(effects), kEffectsSearched);
  for (auto effect = effects.rbegin(); effect != end; ++effect) {
    auto* changed = get_if<StatusChanged>(&*effect);
    if (changed == nullptr || changed->status.instance != status_.instance) continue;
    changed->status = status_;
    return;
  }
  effects.emplace_back(StatusChanged{status_, spec().name, true});
}

void Instance::report_probes(Instant now) {
  if (!probes_.update(status_, is_up(), now)) return;
  drain_.follow_status(now);
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
}

void Instance::carry_out(std::vector<InstanceProbes::Action> actions, Instant now) {
  for (InstanceProbes::Action& action : actions) {
    auto* order = get_if<RunProbe>(&action);
    if (order == nullptr) {
      on_verdict(std::get<InstanceProbes::Verdict>(action), now);
      continue;
    }
    if (order->probe.kind == ProbeKind::Exec || !secrets_of(order->probe).empty() ||
        !options_of(order->probe).file.empty()) {
      order->spec = spec();
      order->env = environment();
    }
    context_.effects.emplace_back(std::move(*order));
  }
}

void Instance::on_verdict(const InstanceProbes::Verdict& verdict, Instant now) {
  const auto& [role, passing, answer, grace] = verdict;
  if (role == health::ProbeRole::Readiness) {
    if (!is_up()) return;
    if (status_.phase == Phase::Running && passing) enter(Up{}, Phase::Ready, "", now);
    if ((status_.phase == Phase::Ready || status_.excluded != Excluded::No) && !passing)
      enter(Up{}, Phase::Running, "not ready: " + answer, now);
    return;
  }
  if (!passing && runs()) {
    served_ = served_ && probes_.was_alive();
    std::string why = std::string(to_text(role)) + " probe failed: " + answer;
    if (probes_.is_start_overdue()) {
      why += "; it had not passed once in " + duration_text(start_allowance(assignment_));
      ++assignment_.broken_starts;
    }
    const Duration usual =
        role_.promoted() || spec().exclusive ? failover_grace_of(spec()) : stop_grace();
    return kill_for_restart(grace != Duration{0} ? grace : usual, why, now);
  }
  if (!passing || !is_up()) return;
  probes_.set_started(true);
  assignment_.broken_starts = 0;
  save();
  if (role == health::ProbeRole::Startup) probes_.begin_after_startup(started_at_, false);
  if (!probes_.has_readiness() && status_.phase == Phase::Running)
    enter(Up{}, Phase::Ready, "", now);
}

// --- hooks ---

void Instance::on(const HookEnded& event, Instant now) {
  if (lease_ && lease_->on(event, now)) return;
  const std::optional<Hook> hook = hooks_.on(event);
  if (hook)
    on_hook_ended(*hook, event.passed ? "" : std::string(to_text(*hook)) + " failed: " + event.text,
                  now);
}

void Instance::tick_hook(Instant now) {
  if (now < hooks_.deadline()) return;
  if (hooks_.is_held())
    return start_promote_hook(fail(Code::Timeout, "its state was not stored in time"), now);
  const Hook hook = hooks_.kill_overdue();
  on_hook_ended(hook, std::string(to_text(hook)) + " failed: it did not end in time", now);
}

void Instance::follow_hooks(Instant now) {
  if (!is_check(spec(), health::ProbeRole::Readiness)) return;
  if (probes_.hold_readiness(hooks_.any() || (lease_ && lease_->runs_any_hook()), now))
    carry_out(probes_.tick(health::ProbeRole::Readiness, now), now);
}

void Instance::on_hook_ended(Hook hook, const std::string& failure, Instant now) {
  if (hook == Hook::Promote || hook == Hook::Demote) return on_group_hook(hook, failure, now);
  if (hook == Hook::PreStop) {
    if (auto* ending = std::get_if<Ending>(&stage_)) ending->remark = failure;
    return signal(Signal::Terminate);
  }
  if (!failure.empty()) return kill_for_restart(stop_grace(), failure, now);
  post_start_due_ = false;
  save();
  serve(now);
}

// --- files ---

InstanceFiles::Process Instance::process() const {
  return {.awaits_start = std::holds_alternative<Awaiting>(stage_),
          .awaits_restart = std::holds_alternative<Waiting>(stage_),
          .up = is_up(),
          .starting = probes_.starting(),
          .settled = progress_ == Progress::Up,
          .started_at = started_at_,
          .ready_at = probes_.has_readiness() ? std::optional(probes_.ready_at()) : std::nullopt};
}

void Instance::on_cache_changed(WallTime at, Instant now) {
  if (files_) files_->on_cache_changed(at, now);
  follow_dependencies(now);
  const bool needs_cache = !spec().uses.empty() || !download_secrets_of(spec()).empty();
  if (std::holds_alternative<Awaiting>(stage_) && needs_cache) launch(now);
}

void Instance::on(const FilesWritten& event, Instant now) {
  if (!files_ || over()) return;
  files_->on(event, runs(), now);
  if (std::holds_alternative<Awaiting>(stage_)) launch(now);
  const Status& whole = event.written.status;
  if (std::holds_alternative<Awaiting>(stage_) && !whole && whole.error().code == Code::Internal)
    blame_node();
}

bool Instance::begin_with_files(Instant now) {
  if (!files_) return true;
  if (files_->on_start(now)) save();
  return !files_->is_storing();
}

void Instance::handle_files(Instant now) {
  using Action = InstanceFiles::Action;
  if (!follows_files()) return;
  const Action action = files_->step(process(), now);
  if (action == Action::StartNow) {
    Instant& restart_at = std::get<Waiting>(stage_).restart_at;
    restart_at = std::min(restart_at, now);
  } else if (action == Action::Restart) {
    begin_planned_stop("restarts for files that have changed", now);
  } else if (action == Action::Signal) {
    context_.effects.emplace_back(SignalMainProcess{status_.instance, status_.pid, start_time_,
                                                    spec().on_file_change.signal});
  }
  if (action == Action::Signal || action == Action::Store) save();
  if (files_->end_turn(process(), now)) save();
  files_->report();
}

}  // namespace muster::agent
