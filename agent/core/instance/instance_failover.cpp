// Lets an instance run, or be active, only while it holds a lease.
//
// An exclusive instance gets its lease, then its address, and then starts. A member of a group
// starts as a standby. When it is ready and chosen to be active, it gets the lease, is promoted,
// and gets the address. Demotion reverses that order. A member whose role is unknown is stopped,
// because every start produces a standby. When the lease expires, the instance is paused until it
// is known whether it may continue.
#include <algorithm>
#include <utility>

#include "agent/core/instance/instance.h"
#include "base/model/legacy_texts.h"

namespace muster::agent {
namespace {

constexpr const char* kPausedText = "paused: its lease has run out";

// The grace period of a member that has failed, and must exit before the next member is promoted.
Duration fencing_grace(const WorkloadSpec& spec) {
  return std::min(failover_grace_of(spec), lease_of(spec));
}

// A member that is ready hands over in a planned stop, and renews its lease until it has exited.
Duration demotion_grace(const WorkloadSpec& spec, const InstanceStatus& status) {
  return status.phase == Phase::Ready ? stop_grace_of(spec) : fencing_grace(spec);
}

}  // namespace

void Instance::reassign(const rpc::Assignment& assignment, Instant now) {
  assignment_.token = assignment.token;
  assignment_.active = assignment.active;
  assignment_.members = assignment.members;
  assignment_.released |= assignment.released;
  assignment_.is_release_waived = assignment.is_release_waived;
  if (assignment.wanted == Wanted::Run) {
    policy_.set_immediate(assignment.spec.restart.immediate);
    assignment_.spec.stop_grace = assignment.spec.stop_grace;
    assignment_.spec.await_release = assignment.spec.await_release;
    assignment_.image_builds = assignment.image_builds;
    follow_permit(assignment.permit);
    follow_image(now);
  }
  if (lease_) lease_->on_assignment(assignment);
  // The next agent must know whether it may go on without a coordinator.
  if (std::exchange(assignment_.fencing, assignment.fencing) != assignment.fencing && !over())
    save();
  // With takeover, the instance needs its peers after a reboot, so changes to them are stored.
  const bool advertises = spec().without_quorum == WithoutQuorum::Takeover;
  if (std::exchange(assignment_.peers, assignment.peers) != assignment.peers && advertises &&
      runs())
    save();
  if (files_ && !over() && files_->take_pins(assignment, now)) {
    if (std::holds_alternative<Awaiting>(stage_) && !spec().uses.empty()) launch(now);
    if (!std::holds_alternative<Saving>(stage_)) save();
  }
  // The assignment of a stopped workload no longer describes the service.
  const bool service_changed =
      assignment.wanted == Wanted::Run && spec().service != assignment.spec.service;
  if (service_changed) assignment_.spec.service = assignment.spec.service;
  if (service_changed && runs()) save();
  if (std::exchange(assignment_.unmanaged, assignment.unmanaged) == assignment.unmanaged) return;
  if (over()) return;
  if (!std::holds_alternative<Saving>(stage_)) save();
  if (std::holds_alternative<Awaiting>(stage_)) return launch(now);
  if (is_up() && progress_ == Progress::Stopped && !assignment_.unmanaged)
    return start_stopped(now);
  if (!std::holds_alternative<Up>(stage_) || progress_ != Progress::Up || post_start_due_) return;
  if (is_paused()) return;  // the probes restart when the instance resumes
  const bool ready = status_.phase == Phase::Ready;
  begin_probes(now, true);
  // An instance that was ready counts as ready until its probe fails.
  if (ready) probes_.assume_ready();
  if (!ready && !assignment_.unmanaged) enter(Up{}, phase_up(), "", now);
}

void Instance::make_lease() {
  if (lease_of(spec()) == Duration{0}) return;
  lease_.emplace(context_, assignment_, status_, [this] { return environment(); });
}

void Instance::adopt_lease(const std::optional<failover::ResumedGuard>& guard, bool may_be_active,
                           Instant now) {
  make_lease();
  if (!lease_) return;
  lease_->adopt(guard);
  if (guard) assignment_.token = std::max(assignment_.token, guard->token);
  if (spec().exclusive || !(guard || assignment_.active || may_be_active)) return;
  if (spec().group && !assignment_.active) {
    role_.promote(Standing::Demoting, "");
    return kill_for_restart(fencing_grace(spec()), "its agent ended amid a promotion or demotion",
                            now);
  }
  // The instance counts as the active one until a new assignment arrives.
  const bool was_active = std::exchange(assignment_.active, true);
  role_.promote(was_active || spec().on_acquire.empty() ? Standing::Active : Standing::Promoting,
                status_.why);
}

void Instance::on_lease(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now) {
  if (!lease_) return;
  // Another instance may have held the lease since this assignment was sent.
  assignment_.token = std::max(assignment_.token, answer.token);
  lease_->on_answer(answer, sent_at, now);
}

void Instance::owe_release() {
  if (lease_) lease_->owe_release();
}

void Instance::owe_demote() {
  if (lease_) lease_->final_demote().owe();
}

void Instance::cancel_late_release() {
  if (lease_) lease_->cancel_late_release();
}

void Instance::cancel_late_demote() {
  if (lease_ && !role_.promoted()) lease_->final_demote().settle();
}

void Instance::doubt_lease(Instant now) {
  if (lease_) lease_->term().doubt(now);
}

void Instance::end_lease_extension(Instant now) {
  if (lease_) lease_->term().end_extension(now);
}

void Instance::on(const AddressChanged& event, Instant /*now*/) {
  if (lease_) lease_->term().on(event);
}

void Instance::on(const gossip::LeaseMessage& message, Instant now) {
  if (lease_ && !over()) lease_->on(message, role_.promoted(), now);
}

void Instance::on(const PauseFailed& event, Instant now) {
  if (!is_paused()) return;
  lease_->end_pause();
  fence(now, "its lease has run out, and it cannot be paused: " + event.why);
}

std::string Instance::why_no_lease() const {
  const std::string& refusal = lease_->term().refusal();
  return "waits for its lease" + (refusal.empty() ? "" : ": " + refusal);
}

failover::WorkloadLease::Needs Instance::needs() const {
  const bool there = runs() || std::holds_alternative<Launching>(stage_);
  if (spec().exclusive) return {!over(), !over(), there, status_.pid, start_time_, pause_limit()};
  const bool candidate = lease_->shall_be_active() && !assignment_.unmanaged &&
                         status_.standing == Standing::Standby && status_.phase == Phase::Ready &&
                         !lease_->final_demote().is_pending() &&
                         !lease_->final_demote().keeps_lease();
  const bool promoting = status_.standing == Standing::Promoting && !hooks_.any() &&
                         std::holds_alternative<Up>(stage_);
  return {role_.promoted() || candidate,
          role_.promoted() && (promoting || status_.standing == Standing::Active),
          role_.promoted() && spec().group,
          status_.pid,
          start_time_,
          pause_limit()};
}

void Instance::align(Instant now) {
  if (lease_) lease_->align(needs(), role_.promoted(), now);
}

void Instance::handle_lease(Instant now) {
  if (!lease_) return;
  lease_->renew_locally(is_up(), now);
  if (saves_ == 0 && !unsaved()) lease_->confirm_fencing(now);
  // A paused process could only be killed, so use the rest of the lease for a clean stop.
  if (needs_masters_back() && spec().exclusive && is_up() && lease_->term().held(now))
    fence(now, "most of the masters were shut down");
  if (!lease_->term().held(now) && !pause(now)) {
    if (hooks_.is_held()) demote(now);  // its promote hook has not begun, so it is still a standby
    if (runs() && needs().processes) fence(now);
    if (role_.promoted() && !spec().group) {
      lease_->term().end_pause();
      role_.become_standby("its lease has run out");
      save();
    }
  }
  if (lease_->may_thaw(now)) resume(now);
  if (std::holds_alternative<Awaiting>(stage_)) launch(now);
  if (!spec().exclusive && is_up() && !is_paused()) follow_role(now);
  if (spec().group) drain_.follow_status(now);
  align(now);
  if (is_stored_debt_outdated()) save();
  follow_hooks(now);
}

// The next agent must not repeat a hook that has succeeded, also of an instance that is over.
bool Instance::is_stored_debt_outdated() const {
  if (over() && spec().restart.when == RestartWhen::Never)
    return false;  // its pid says that it ran
  return (assignment_.owes_release && !lease_->owes_on_release()) ||
         assignment_.owes_demote != lease_->final_demote().is_owed();
}

// Returns how long the instance may be paused; 0 if it must be stopped instead. It cannot be paused
// while a hook runs: the hook is outside the instance's control group, and would keep running.
Duration Instance::pause_limit() const {
  const bool steady = is_up() && progress_ == Progress::Up && !hooks_.any() && !lease_->runs_hook();
  const bool its_turn = spec().exclusive || (role_.promoted() && assignment_.active);
  return steady && its_turn ? max_pause_of(spec()) : Duration{0};
}

// Pauses an instance whose lease has expired, or returns false if it cannot be or stay paused. The
// phase does not change, because an instance that is not ready would be failed over.
bool Instance::pause(Instant now) {
  const bool begins = !lease_->term().paused();
  if (!lease_->term().pause(pause_limit(), now)) return false;
  if (!begins || !needs().processes) return true;
  lease_->freeze(now + pause_limit());
  probes_.drop();
  if (status_.why == kAdopted) return true;  // the masters keep the status that they had
  status_.why = kPausedText;
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
  return true;
}

void Instance::resume(Instant now) {
  lease_->thaw();
  align(now);  // thaw the processes before they are probed
  begin_probes(now, true);
  if (status_.phase == Phase::Ready) probes_.assume_ready();
  if (status_.why != kPausedText) return;
  status_.why = status_.phase == Phase::Ready ? remark_ : "";
  context_.effects.emplace_back(StatusChanged{status_, spec().name});
}

// Stops an instance that has lost its lease. No hook delays the stop, and a late renewal does not
// cancel it.
void Instance::fence(Instant now, const std::string& why) {
  const bool frozen = is_paused();
  lease_->end_pause();
  const auto* ending = std::get_if<Ending>(&stage_);
  if (ending != nullptr && ending->fenced) return;
  Ending fenced = ending != nullptr ? *ending : Ending{kNever, why};
  fenced.kill_at = std::min(fenced.kill_at, frozen ? now : std::max(lease_->term().kill_at(), now));
  fenced.fenced = true;
  fenced.draining = false;
  fenced.drain.reset();
  const bool late = fenced.kill_at <= now;
  hooks_.drop();
  probes_.drop();
  if (role_.promoted() && status_.standing != Standing::Unfit)
    status_.standing = Standing::Demoting;
  enter(fenced, fenced.kill_reason.empty() ? Phase::Stopping : Phase::Running, why, now);
  signal(late ? Signal::Kill : Signal::Terminate);
}

void Instance::follow_role(Instant now) {
  const Standing standing = status_.standing;
  const bool up = standing == Standing::Promoting || standing == Standing::Active;
  if (up && !lease_->shall_be_active()) return demote(now);
  if (standing == Standing::Standby && needs().lease) {
    if (lease_->term().held(now)) return promote(now);
    return role_.await_lease(lease_->term().refusal().empty() ? "" : why_no_lease());
  }
  // It is no longer chosen to be active.
  if (role_.reports_lease_wait()) return role_.stand(standing, remark_);
  if (!up || hooks_.any()) return;
  const std::optional<AddressChanged> address = lease_->address();
  if (!spec().floating_address || lease_->term().has_address()) {
    if (standing == Standing::Active) return;
    role_.stand(Standing::Active, "");
    save();
  } else if (address && address->state == AddressChanged::State::Impossible) {
    unfit(address->why, now);
  } else if (address) {
    role_.stand(Standing::Promoting, "waits for its address: " + address->why);
  }
}

void Instance::promote(Instant now) {
  role_.promote(Standing::Promoting, "");
  if (command_of(spec(), Hook::Promote).empty()) {
    owe_demote();
    return follow_role(now);
  }
  // The lease keeper, which fences the instance if this agent cannot, must know of the promotion
  // before the hook runs. The address is added last.
  failover::WorkloadLease::Needs first = needs();
  first.address = false;
  lease_->align(first, role_.promoted(), now);
  // The next agent must know of the promotion too, even if this agent and the lease keeper both
  // die.
  hooks_.hold_promote(now + spec().group->timeout);
  save();
}

void Instance::start_promote_hook(const Status& saved, Instant now) {
  if (!hooks_.is_held()) return;
  hooks_.drop();
  if (saved) {
    owe_demote();
    return begin_hook(Hook::Promote, now + spec().group->timeout, now);
  }
  role_.cancel_promotion();  // the hook has not run, so the instance continues as a standby
  role_.mark_unfit("it is not promoted: " + saved.error().text, now);
  save_retry_at_ = std::min(save_retry_at_, role_.deadline());
}

void Instance::demote(Instant now) {
  const bool interrupted = hooks_.any();  // the promotion is interrupted
  const bool untouched = hooks_.is_held();
  hooks_.drop();
  if (untouched) return on_group_hook(Hook::Demote, "", now);
  role_.stand(Standing::Demoting, "");
  align(now);  // remove the address first
  save();
  if (interrupted) return on_group_hook(Hook::Demote, "its promotion was broken off", now);
  if (!command_of(spec(), Hook::Demote).empty()) {
    return begin_hook(Hook::Demote, now + spec().group->timeout, now);
  }
  if (command_of(spec(), Hook::Promote).empty()) return on_group_hook(Hook::Demote, "", now);
  kill_for_restart(demotion_grace(spec(), status_),
                   "without group.demote a restart makes it a standby", now);
  std::get<Ending>(stage_).planned = true;
}

void Instance::on_group_hook(Hook hook, const std::string& failure, Instant now) {
  if (hook == Hook::Demote && failure.empty()) lease_->final_demote().settle();
  if (auto* ending = std::get_if<Ending>(&stage_)) {
    ending->remark = failure;
    // Unless the instance has become a standby, it keeps its lease until it has exited.
    if (hook == Hook::Demote && failure.empty()) {
      role_.step_back();
      context_.effects.emplace_back(StatusChanged{status_, spec().name});
      save();
    }
    return terminate(ending->kill_at, now);
  }
  if (hook == Hook::Promote) return failure.empty() ? follow_role(now) : unfit(failure, now);
  if (!failure.empty()) return kill_for_restart(demotion_grace(spec(), status_), failure, now);
  role_.become_standby("");
  if (spec().group) save();
}

void Instance::unfit(const std::string& why, Instant now) {
  role_.mark_unfit(why, now);
  // The next candidate waits until this member has exited.
  if (spec().group) return kill_for_restart(fencing_grace(spec()), why, now);
  role_.cancel_promotion();
}

}  // namespace muster::agent
