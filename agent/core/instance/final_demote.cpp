#include "agent/core/instance/final_demote.h"

namespace muster::agent {
namespace {

// The IDs of these hooks start here, above those of the address hooks.
constexpr std::uint64_t kFinalDemoteIds = std::uint64_t{2} << 32;

}  // namespace

FinalDemote::FinalDemote(InstanceContext& context, const rpc::Assignment& assignment,
                         AddressHooks::Environment environment)
    : assignment_(assignment),
      hooks_(context, assignment, kFinalDemoteIds),
      environment_(std::move(environment)) {}

void FinalDemote::owe() {
  settle();
  const WorkloadSpec& spec = assignment_.spec;
  if (!command_of(spec, Hook::Demote).empty() && !runs_in_container(spec, Hook::Demote))
    state_ = State::Owed;
}

void FinalDemote::settle() {
  hooks_.drop();
  failure_.clear();
  awaits_process_ = false;
  state_ = State::Settled;
}

void FinalDemote::take_over(InstanceHooks& hooks) {
  if (state_ != State::Owed || !hooks.is(Hook::Demote)) return;
  hooks_.take_over(hooks);
  state_ = State::Running;
}

void FinalDemote::follow(bool has_ended, bool is_ready, bool may_use_network, Instant now) {
  if (now >= hooks_.deadline()) on_ended(hooks_.kill_overdue(), "it did not end in time", now);
  if (state_ == State::Failed && !repeats_release(assignment_)) state_ = State::Settled;
  if (state_ == State::Settled || !may_use_network) awaits_process_ = false;
  const bool has_process =
      state_ == State::Failed && is_ready && std::exchange(awaits_process_, false);
  const bool is_due = has_process || (state_ == State::Owed && has_ended) ||
                      (state_ == State::Failed && now >= retry_at_) ||
                      (runs_under_lease() && !may_use_network);
  if (!is_due) return;
  hooks_.drop();
  state_ = State::Running;
  hooks_.begin(may_use_network ? Hook::FinalDemote : Hook::LateDemote, environment_(),
               now + assignment_.spec.group->timeout, now);
}

bool FinalDemote::on(const HookEnded& event, Instant now) {
  const std::optional<Hook> hook = hooks_.on(event);
  if (hook) on_ended(*hook, failure_of(event), now);
  return hook.has_value();
}

void FinalDemote::on_ended(Hook hook, const std::string& failure, Instant now) {
  if (failure.empty()) return settle();
  state_ = hook == Hook::Demote ? State::Owed : State::Failed;  // that one expected a process
  retry_at_ = now + kHookRetryAfter;
  if (state_ != State::Failed || !failure_.empty()) return;
  new_failure_ = failure_ = failure_text(hook, failure);
  awaits_process_ = true;
}

Instant FinalDemote::deadline() const {
  return state_ == State::Failed ? retry_at_ : hooks_.deadline();
}

}  // namespace muster::agent
