// Cuts an instance's long waits short: the wait for a killed process to exit, a restart backoff
// after a dependency has recovered, and the wait for somebody to start a unit again.
#include <algorithm>
#include <utility>

#include "agent/core/instance/instance.h"

namespace muster::agent {
namespace {

constexpr Duration kKillRepeat = std::chrono::seconds(1);

// Returns whether the service has a ready endpoint of `workload`; nothing if it has no endpoint of
// that workload. An empty `workload` matches any.
std::optional<bool> is_served(const discovery::ServiceList& list, const Service& service,
                              const std::string& workload) {
  std::optional<bool> served;
  for (const auto& [id, endpoint] : service.endpoints) {
    if (!workload.empty() && endpoint.workload != workload) continue;
    if (list.state_of(endpoint) == EndpointState::Ready) return true;
    served = false;
  }
  return served;
}

// With `searches`, the workload is also looked for in services with other names, which costs more.
bool is_workload_down(const discovery::ServiceList& list, const std::string& workload,
                      bool searches) {
  if (const Service* service = list.find(workload))
    return !is_served(list, *service, "").value_or(false);
  return searches && std::ranges::any_of(list.services, [&](const auto& one) {
           return is_served(list, one.second, workload) == false;
         });
}

}  // namespace

void Instance::kill_overdue(Ending& ending, Instant now) {
  ending.kill_at = now + kKillRepeat;  // a process in uninterruptible sleep takes its time
  const Duration grace = std::exchange(ending.grace, Duration{0});
  if (!ending.fenced && spec().unit.empty()) note_kill(grace, now);  // a unit has its own time
  hooks_.drop();
  signal(Signal::Kill);
}

// The next change of the status reports it.
void Instance::note_kill(Duration after, Instant now) {
  if (after == Duration{0}) return;
  status_.killed_at = context_.wall.wall_at(now);
  status_.killed_after = std::chrono::round<std::chrono::milliseconds>(after);
}

void Instance::on(const ProcessKilled& event, Instant now) {
  if (std::holds_alternative<Ending>(stage_) && event.pid == status_.pid) exit_wait_.begin(now);
}

void Instance::end_awaited() {
  exit_wait_.end();
  if (lease_) lease_->term().let_lapse(false);
}

// True if the agent may stop waiting for a killed process that does not exit. Only the process
// driver allows that, because other drivers may still have something to clean up.
bool Instance::may_give_up_end() const {
  const auto* ending = std::get_if<Ending>(&stage_);
  return ending != nullptr && ending->kill_reason.empty() && spec().driver == "process" &&
         !(lease_ && lease_->term().ends() != Instant::min());
}

Instant Instance::end_deadline() const {
  return over() ? kNever : exit_wait_.deadline(may_give_up_end());
}

void Instance::tick_end(Instant now) {
  if (now < end_deadline()) return;
  if (std::holds_alternative<Saving>(stage_)) return enter(Over{}, Phase::Stopped, "", now);
  if (exit_wait_.is_stuck()) {
    role_.step_back();
    return enter(Over{}, Phase::Stopped, "it was killed, and hangs in the kernel", now);
  }
  exit_wait_.mark_stuck();
  if (lease_) lease_->term().let_lapse(true);
  if (!runs()) return;
  status_.why += (status_.why.empty() ? "" : "; ") + std::string("SIGKILL has not ended it");
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
}

// The driver first reports the end, as after any stop.
void Instance::start_stopped(Instant now) {
  Ending ending{now + stop_grace(), "nobody has started it again"};
  ending.planned = true;
  enter(ending, Phase::Starting, ending.kill_reason, now);
  signal(Signal::Terminate);
}

void Instance::follow_dependencies(Instant now) {
  const discovery::ServiceList& list = context_.cache.services;
  auto* waiting = status_.phase == Phase::Backoff ? std::get_if<Waiting>(&stage_) : nullptr;
  const bool lacks =
      std::ranges::any_of(spec().uses,
                          [&](const auto& name) { return is_workload_down(list, name, false); }) ||
      std::ranges::any_of(spec().after, [&](const auto& name) {
        return is_workload_down(list, name, waiting != nullptr);
      });
  if (!std::exchange(lacks_dependency_, lacks) || lacks) return;
  policy_.start_over();
  if (waiting != nullptr) waiting->restart_at = std::min(waiting->restart_at, now);
}

}  // namespace muster::agent
