// Implements an instance's stop sequence. The instance leaves its service, waits until no node
// sends it traffic, runs its hooks, and is signalled.
#include <algorithm>
#include <utility>

#include "agent/core/instance/instance.h"

namespace muster::agent {
namespace {

// The part of the grace period that is reserved for handling SIGTERM, in case preStop does not
// finish.
Duration sigterm_reserve(Duration grace) {
  return std::min<Duration>(grace / 2, std::chrono::seconds(2));
}

}  // namespace

Duration Instance::stop_grace() const {
  const std::optional<Duration> own = exit_wait_.own_timeout();
  return own && !spec().stop_grace && spec().unit.empty() ? *own : stop_grace_of(spec());
}

// systemd gives a unit its time for ExecStop=, again after SIGTERM, and again for ExecStopPost=.
Duration Instance::longest_stop() const {
  const Duration of_unit =
      spec().unit.empty() ? Duration{0} : 3 * exit_wait_.own_timeout().value_or(kDefaultStopGrace);
  const Duration of_demote = spec().group ? spec().group->timeout : Duration{0};
  return drain_of(spec()) + stop_grace() + of_unit + of_demote;
}

void Instance::begin_planned_stop(const std::string& why, Instant now) {
  Ending next{.kill_at = now + stop_grace(),
              .kill_reason = why,
              .planned = !why.empty(),
              .grace = stop_grace()};
  const auto* before = std::get_if<Ending>(&stage_);
  const bool is_signalled = before != nullptr && !before->draining && !hooks_.any();
  // An unready instance with a lease is not drained, so that its successor does not have to wait.
  next.drain = before == nullptr ? drain_.make_request(served_ && !lease_) : before->drain;
  next.drain_by = before == nullptr ? now + request_grace_of(spec()) : before->drain_by;
  const Instant kill_at = next.kill_at;
  enter(std::move(next), why.empty() ? Phase::Stopping : Phase::Running, why, now);
  is_signalled ? signal(Signal::Terminate) : terminate(kill_at, now);
}

const Drain* Instance::awaited_drain() const {
  const auto* ending = std::get_if<Ending>(&stage_);
  return ending != nullptr && ending->draining && ending->drain ? &*ending->drain : nullptr;
}

Instant Instance::kill_at() const {
  const auto* ending = std::get_if<Ending>(&stage_);
  return ending != nullptr ? ending->kill_at : kNever;
}

Instant Instance::drain_ends(const Ending& ending) const {
  return ending.drain ? drain_.unconfirmed_end(ending.drain_by) : drain_.earliest_end();
}

void Instance::on_drained(Instant now) {
  if (auto* ending = std::get_if<Ending>(&stage_)) ending->drain.reset();
  tick_drain(now);
}

void Instance::tick_drain(Instant now) {
  auto* ending = std::get_if<Ending>(&stage_);
  if (ending == nullptr || !ending->draining || now < drain_ends(*ending)) return;
  ending->draining = false;
  ending->drain.reset();
  ending->kill_at = std::min(ending->kill_at, now + ending->grace);
  terminate(ending->kill_at, now);
}

void Instance::terminate(Instant kill_at, Instant now) {
  if (assignment_.released) return signal(Signal::Release);
  if (hooks_.is(Hook::PreStop)) return;  // SIGTERM follows the hook
  if (hooks_.is(Hook::Demote)) return;   // SIGTERM follows the hook
  hooks_.drop();
  if (auto* ending = std::get_if<Ending>(&stage_); ending != nullptr && now < drain_ends(*ending)) {
    if (std::exchange(ending->draining, true)) return;
    ending->grace = kill_at - now;
    ending->kill_at =
        std::max(drain_.earliest_end(), ending->drain ? ending->drain_by : now) + ending->grace;
    return;
  }
  const Instant by = kill_at - sigterm_reserve(kill_at - now);
  const bool in_order = status_.phase == Phase::Stopping && status_.standing == Standing::Active;
  if (in_order && by > now && !command_of(spec(), Hook::Demote).empty()) {
    role_.stand(Standing::Demoting, "");
    align(now);
    return begin_hook(Hook::Demote, std::min(by, now + spec().group->timeout), now);
  }
  if (spec().pre_stop.empty() || by <= now) return signal(Signal::Terminate);
  begin_hook(Hook::PreStop, by, now);
}

}  // namespace muster::agent
