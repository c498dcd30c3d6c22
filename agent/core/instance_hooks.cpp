// The part of Instance that runs programs of the workload's own beside a copy: postStart, preStop,
// promote, demote.
#include <algorithm>
#include <utility>

#include "agent/core/instance.h"

namespace muster::agent {
namespace {

// What a program is left with when its preStop does not end: time to hear SIGTERM.
Duration last_words(Duration grace) {
  return std::min<Duration>(grace / 2, std::chrono::seconds(2));
}

// Its driver keeps the time, and knows what the program said last.
constexpr Duration kDriverOwes = std::chrono::milliseconds(500);

}  // namespace

std::string_view to_text(Hook hook) {
  switch (hook) {
    case Hook::PostStart: return "postStart";
    case Hook::PreStop: return "preStop";
    case Hook::Promote: return "promote";
    case Hook::Demote: return "demote";
  }
  return "";
}

const std::vector<std::string>& command_of(const WorkloadSpec& spec, Hook hook) {
  static const std::vector<std::string> kNone;
  if (hook == Hook::PostStart) return spec.post_start;
  if (hook == Hook::PreStop) return spec.pre_stop;
  if (!spec.group) return kNone;
  return hook == Hook::Promote ? spec.group->promote : spec.group->demote;
}

Duration drain_of(const WorkloadSpec& spec) {
  const bool drains = spec.service && spec.service->drain > Duration{0};
  return drains ? kServiceNewsEvery + spec.service->drain : Duration{0};
}

void Instance::note_listed(Instant now) {
  const bool serves =
      status_.phase == Phase::Ready && (!spec().group || status_.standing == Standing::Active);
  if (std::exchange(listed_, serves)) drained_at_ = now + drain_of(spec());
}

void Instance::begin_hook(Hook hook, Instant by, Instant now) {
  RunHook order{status_.instance, ++last_hook_, hook, by - now, spec(), environment()};
  if (hook == Hook::Promote) order.env["MUSTER_ROLE"] = "standby";
  hook_ = RunningHook{hook, last_hook_, by + kDriverOwes};
  context_.effects.emplace_back(std::move(order));
}

void Instance::drop_hook() {
  if (!hook_) return;
  if (hook_->started) context_.effects.emplace_back(EndHook{status_.instance, hook_->id});
  hook_.reset();
}

void Instance::on(const HookEnded& event, Instant now) {
  if (!hook_ || hook_->id != event.id) return;
  const Hook hook = std::exchange(hook_, std::nullopt)->hook;
  const std::string failure =
      event.passed ? "" : std::string(to_text(hook)) + " failed: " + event.text;
  if (hook == Hook::Promote || hook == Hook::Demote) return on_group_hook(hook, failure, now);
  if (hook == Hook::PreStop) {
    if (auto* ending = std::get_if<Ending>(&stage_)) ending->remark = failure;
    return signal(Signal::Terminate);
  }
  if (!event.passed) return doom(spec().stop_grace, failure, now);
  post_start_due_ = false;
  save();
  serve(now);
}

void Instance::tick_hook(Instant now) {
  if (!hook_ || now < hook_->overdue_at) return;
  if (!hook_->started)
    return start_promote_hook(fail(Code::Timeout, "its state was not stored in time"), now);
  const HookEnded silent{status_.instance, hook_->id, false, "it did not end in time"};
  context_.effects.emplace_back(EndHook{status_.instance, hook_->id});
  on(silent, now);
}

void Instance::terminate(Instant kill_at, Instant now) {
  if (hook_ && hook_->hook == Hook::PreStop) return;  // SIGTERM follows it
  if (hook_ && hook_->hook == Hook::Demote) return;   // likewise
  drop_hook();
  if (auto* ending = std::get_if<Ending>(&stage_); ending != nullptr && now < drained_at_) {
    if (!std::exchange(ending->draining, true)) ending->kill_at = kill_at + (drained_at_ - now);
    return;
  }
  const Instant by = kill_at - last_words(kill_at - now);
  const bool in_order = status_.phase == Phase::Stopping && status_.standing == Standing::Active;
  if (in_order && by > now && !command_of(spec(), Hook::Demote).empty()) {
    stand(Standing::Demoting, "");
    align(now);
    return begin_hook(Hook::Demote, std::min(by, now + spec().group->timeout), now);
  }
  if (spec().pre_stop.empty() || by <= now) return signal(Signal::Terminate);
  begin_hook(Hook::PreStop, by, now);
}

}  // namespace muster::agent
