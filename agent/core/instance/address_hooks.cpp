#include "agent/core/instance/address_hooks.h"

namespace muster::agent {
namespace {

constexpr Duration kAddressHookTimeout = std::chrono::seconds(30);
// The IDs of these hooks start here, above the IDs of the instance's other hooks.
constexpr std::uint64_t kAddressHookIds = std::uint64_t{1} << 32;

}  // namespace

AddressHooks::AddressHooks(InstanceContext& context, const rpc::Assignment& assignment,
                           Environment environment)
    : assignment_(assignment),
      hooks_(context, assignment, kAddressHookIds),
      environment_(std::move(environment)) {}

void AddressHooks::follow(bool wanted, bool promoted, const failover::WorkloadLease& lease,
                          Instant now) {
  if (now >= hooks_.deadline()) on_ended(hooks_.kill_overdue(), "it did not end in time", now);
  if (!std::exchange(was_promoted_, promoted) && promoted) {
    cancel_late_release();
    owes_release_ = true;
  }
  if (state_ == State::Unreleased && !repeats_release(assignment_)) state_ = State::Idle;
  if (state_ == State::Unreleased && now >= retry_at_) {
    owes_release_ = true;
    state_ = State::Idle;
  }
  if (!lease.held(now)) {
    // No release is needed: a paused instance resumes only if no other instance has had the
    // address.
    if (lease.paused() && acquired()) return hooks_.drop();
    if (!is_idle() || owes_release_) run(Hook::LateRelease, now);
    return;
  }
  if (wanted && (is_idle() || (state_ == State::Failed && now >= retry_at_)))
    return run(Hook::Acquire, now);
  if (wanted && is_stale_ && acquired() && !hooks_.any()) {
    run(Hook::Acquire, now);
    state_ = State::Acquired;
  }
  // onRelease also runs after a failed onAcquire, which may have done part of its work.
  if (wanted || releasing() || (is_idle() && (promoted || !owes_release_))) return;
  // In failsafe mode another instance may hold the address unnoticed, so onRelease then runs
  // without network access. With `withoutQuorum: takeover` that is not needed, because a
  // ReleaseNotice makes the new holder run onAcquire again.
  const WorkloadSpec& spec = assignment_.spec;
  const bool may_have_rival = spec.without_quorum == WithoutQuorum::Stay && !lease.is_proven(spec);
  // The hook may have to wait until the member has stepped down, or has been stopped.
  run(may_have_rival ? Hook::LateRelease : Hook::Release, now,
      promoted ? stop_grace_of(spec) : Duration{0});
}

void AddressHooks::cancel_late_release() {
  if (!is_late() && state_ != State::Unreleased) return;
  hooks_.drop();
  state_ = State::Idle;
}

void AddressHooks::run(Hook hook, Instant now, Duration more) {
  hooks_.drop();
  is_stale_ = owes_release_ = false;
  (hook == Hook::Acquire ? release_failure_ : acquire_failure_).clear();
  if (command_of(assignment_.spec, hook).empty()) {
    state_ = hook == Hook::Acquire ? State::Acquired : State::Idle;
    return;
  }
  state_ = hook == Hook::Acquire   ? State::Acquiring
           : hook == Hook::Release ? State::Releasing
                                   : State::ReleasingLate;
  hooks_.begin(hook, environment_(), now + kAddressHookTimeout + more, now);
}

bool AddressHooks::on(const HookEnded& event, Instant now) {
  const std::optional<Hook> hook = hooks_.on(event);
  if (!hook) return false;
  on_ended(*hook, failure_of(event), now);
  return true;
}

void AddressHooks::on_ended(Hook hook, const std::string& failure, Instant now) {
  const std::string text = failure.empty() ? "" : failure_text(hook, failure);
  retry_at_ = now + kHookRetryAfter;
  if (hook != Hook::Acquire) {
    const bool is_awaited = repeats_release(assignment_);
    state_ = is_awaited && !failure.empty() ? State::Unreleased : State::Idle;
    // A call to a cloud's API is expected to fail without the network.
    const bool counts = hook == Hook::Release || is_awaited;
    if (release_failure_.empty()) new_failure_ = text;
    if (failure.empty() || (counts && release_failure_.empty())) release_failure_ = text;
    released_late_ = hook == Hook::LateRelease && failure.empty();
    return;
  }
  state_ = failure.empty() ? State::Acquired : State::Failed;
  acquire_failure_ = text;
}

Instant AddressHooks::deadline() const {
  return state_ == State::Failed || state_ == State::Unreleased ? retry_at_ : hooks_.deadline();
}

}  // namespace muster::agent
