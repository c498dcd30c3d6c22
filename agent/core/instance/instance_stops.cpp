// The part of Instance that implements the stop sequence. The instance leaves its service, waits
// until no node sends it traffic, runs its hooks, and is signalled.
#include <algorithm>
#include <utility>

#include "agent/core/instance/instance.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

// Longer than an election. After this time without a coordinator, a confirmation is unlikely to
// come.
constexpr Duration kDrainWithoutCoordinator = std::chrono::seconds(5);

// The part of the grace period that is reserved for handling SIGTERM, in case preStop does not
// finish.
Duration sigterm_reserve(Duration grace) {
  return std::min<Duration>(grace / 2, std::chrono::seconds(2));
}

}  // namespace

Duration drain_of(const WorkloadSpec& spec) {
  const bool drains = spec.service && spec.service->drain > Duration{0};
  return drains ? kServiceUpdateInterval + spec.service->drain : Duration{0};
}

void Instance::note_listed(Instant now) {
  const bool serves =
      status_.phase == Phase::Ready && (!spec().group || status_.standing == Standing::Active);
  if (std::exchange(listed_, serves)) drained_at_ = now + drain_of(spec());
}

// An unready instance with a lease is not drained, so that its successor does not have to wait.
BoxedOptional<Drain> Instance::make_drain() {
  const bool may_have_requests = listed_ || (served_ && !lease_);
  const bool has_had_coordinator = context_.registered_at != Instant{};
  if (!may_have_requests || !has_had_coordinator || spec().port == 0 || assignment_.released)
    return {};
  Drain drain{.instance = status_.instance,
              .service = std::string(service_of(spec())),
              .address = {workloads::served_at(spec(), spec().port, context_.address), spec().port},
              .ports = spec().named_ports};
  if (const auto& own = spec().service) {
    drain.via_router = !own->routes.empty() || own->listen != 0;
    drain.via_service_ip = own->address;
  }
  // Another workload of the same service may define the routes.
  if (const Service* listed = context_.cache.services.find(drain.service)) {
    const ServiceSettings& terms = listed->terms;
    drain.via_router = drain.via_router || !terms.routes.empty() || terms.listen != 0;
    drain.via_service_ip = drain.via_service_ip || terms.address_number != 0;
  }
  if (!drain.via_router && !drain.via_service_ip) return {};
  drain.id = ++context_.last_drain;
  return drain;
}

void Instance::begin_planned_stop(const std::string& why, Instant now) {
  Ending next{.kill_at = now + spec().stop_grace, .kill_reason = why, .planned = !why.empty()};
  const auto* before = std::get_if<Ending>(&stage_);
  const bool is_signalled = before != nullptr && !before->draining && !hooks_.any();
  next.drain = before == nullptr ? make_drain() : before->drain;
  next.drain_by = before == nullptr ? next.kill_at : before->drain_by;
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
  if (!ending.drain) return drained_at_;
  const Instant alone_since = context_.alone_since;
  const Instant gives_up = alone_since == kNever ? kNever : alone_since + kDrainWithoutCoordinator;
  return std::max(drained_at_, std::min(ending.drain_by, gives_up));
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
    ending->kill_at = std::max(drained_at_, ending->drain ? ending->drain_by : now) + ending->grace;
    return;
  }
  const Instant by = kill_at - sigterm_reserve(kill_at - now);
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
