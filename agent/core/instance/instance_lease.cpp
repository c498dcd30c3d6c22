#include "agent/core/instance/instance_lease.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::agent {
namespace {

constexpr const char* kAloneText = "stays active without a coordinator";

bool may_use_failsafe(const WorkloadSpec& spec) {
  return has_active(spec) && spec.without_quorum == WithoutQuorum::Stay;
}

}  // namespace

InstanceLease::InstanceLease(InstanceContext& context, const rpc::Assignment& assignment,
                             InstanceStatus& status, const AddressHooks::Environment& environment)
    : context_(context),
      assignment_(assignment),
      status_(status),
      lease_(assignment.instance, lease_of(assignment.spec)),
      failsafe_(assignment.instance, lease_of(assignment.spec), context.started),
      hooks_(context, assignment, environment),
      demote_(context, assignment, environment) {
  if (assignment.spec.without_quorum == WithoutQuorum::Takeover)
    takeover_.emplace(assignment.instance, lease_of(assignment.spec));
  status_.fencing = assignment.fencing;
}

void InstanceLease::adopt(const std::optional<failover::ResumedGuard>& guard) {
  has_held_ = assignment_.spec.exclusive || assignment_.active;
  if (has_held_) hooks_.adopt();
  if (!guard) return;
  lease_.resume(*guard);
  if (may_use_failsafe(assignment_.spec))
    status_.newest_peer = 1;  // it may be in failsafe mode, but knows no peer yet
}

// A new token means that another instance held the lease in between, and may have run its hooks.
void InstanceLease::on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now) {
  const std::uint64_t before = lease_.token();
  lease_.on_answer(answer, sent_at, now);
  has_held_ = answer.refusal.empty() && (has_held_ || lease_.held(now));
  if (before != 0 && lease_.token() > before) hooks_.acquire_again();
}

void InstanceLease::on_assignment(const rpc::Assignment& assignment) {
  failsafe_.on_assignment(assignment);
  if (!assignment.active && assignment.active_token != 0) lease_.note_predecessor();
  if (takeover_) takeover_->on_assignment();
}

void InstanceLease::on(const gossip::LeaseMessage& message, bool promoted, Instant now) {
  switch (message.kind) {
    case gossip::LeaseMessageKind::Request:
      if (promoted || shall_be_active() || takeover_ || status_.phase == Phase::Stopping) return;
      if (auto promise = failsafe_.promise(message, now)) send({std::move(*promise)});
      return;
    case gossip::LeaseMessageKind::Promise: return failsafe_.on_promise(message, lease_, now);
    case gossip::LeaseMessageKind::Advertisement:
      if (takeover_) takeover_->on_advertisement(message, lease_, now);
      return;
    case gossip::LeaseMessageKind::GaveUp:
      if (notice_.is_new_notice(message)) hooks_.acquire_again();
      return;
  }
}

// A coordinator that answers renews the lease before this time.
Instant InstanceLease::renews_itself_at() const {
  if (!is_unfenced() || is_paused() || lease_.lapses()) return kNever;
  return std::max(lease_.ends(), context_.started) - lease_of(assignment_.spec) / 2;
}

// A lease that the instance has renewed itself may outlast the coordinator's.
void InstanceLease::confirm_fencing(Instant now) {
  if (status_.fencing == assignment_.fencing ||
      (!assignment_.fencing.is_off() && lease_.held(now) && !lease_.rests_on_coordinator()))
    return;
  status_.fencing = assignment_.fencing;
  context_.effects.emplace_back(StatusChanged{status_, assignment_.spec.name, true});
}

void InstanceLease::renew_locally(bool serves, Instant now) {
  if (now >= renews_itself_at()) lease_.renew_alone(now);
  if (takeover_) {
    const bool ready =
        serves && status_.phase == Phase::Ready && status_.standing != Standing::Unfit;
    return send(takeover_->step({ready, assignment_.active, context_.alone_since},
                                assignment_.peers, lease_, now));
  }
  const bool active = serves && assignment_.active && status_.newest_peer != 0;
  send(failsafe_.request(active, lease_, now));
}

void InstanceLease::send(std::vector<SendLeaseMessage> messages) {
  for (SendLeaseMessage& message : messages) {
    if (!message.to.host.empty()) context_.effects.emplace_back(std::move(message));
  }
}

void InstanceLease::align(failover::WorkloadLease::Needs needs, bool promoted, Instant now) {
  std::vector<InstanceEffect>& effects = context_.effects;
  const std::ptrdiff_t first = std::ssize(effects);
  const bool has_hook = !assignment_.spec.on_acquire.empty();
  const bool is_proven = lease_.is_proven(assignment_.spec);
  // First test whether another node has the address, because onAcquire would take the route from a
  // healthy holder.
  const bool probes_first = needs.address && has_hook && !is_proven && hooks_.is_idle() &&
                            !lease_.is_address(AddressChanged::State::Free);
  const bool runs_promote =
      promoted && assignment_.spec.group && !assignment_.spec.group->promote.empty();
  hooks_.follow(needs.address && !probes_first, runs_promote, lease_, now);
  // In failsafe mode another member may be active unnoticed.
  const bool has_no_rival = is_proven || assignment_.spec.without_quorum != WithoutQuorum::Stay;
  // After a failed promotion, the hook keeps the lease from others only while the member is unfit.
  const bool is_awaited = !assignment_.is_release_waived || status_.standing == Standing::Unfit;
  demote_.follow(!promoted || lease_.lapses(), status_.phase == Phase::Ready,
                 lease_.held(now) && has_no_rival && is_awaited, now);
  const std::ptrdiff_t after_hooks = std::ssize(effects);
  has_held_ = has_held_ && needs.lease;
  needs.processes = needs.processes && (!is_unfenced() || lease_.paused() || lease_.lapses());
  needs.frozen = is_frozen();
  needs.hook = hooks_.running() || demote_.runs_under_lease();
  if (needs.hook) needs.pause = Duration{0};
  needs.address = probes_first || (needs.address && hooks_.acquired());
  using Detection = HoldAddress::Detection;
  needs.detection = probes_first            ? Detection::Only
                    : is_proven || has_hook ? Detection::Delays
                                            : Detection::Decides;
  needs.lease = needs.lease || hooks_.releasing() || demote_.keeps_lease();
  if (has_active(assignment_.spec)) needs.promised_until = failsafe_.promised_until();
  for (failover::LeaseEffect& effect : lease_.align(needs, assignment_.spec, now)) {
    std::visit([&](auto& what) { effects.emplace_back(std::move(what)); }, effect);
  }
  // Move the hook effects to the end. A hook must start only after the lease keeper knows of the
  // instance, and after dropped addresses are removed.
  std::rotate(effects.begin() + first, effects.begin() + after_hooks, effects.end());
  announce_release(now);
  report(promoted, now);
}

// Thawing waits for the address, because a process that runs without it may fail to send, and exit.
bool InstanceLease::may_thaw(Instant now) const {
  if (!is_frozen() || lease_.paused() || !lease_.held(now)) return false;
  const WorkloadSpec& spec = assignment_.spec;
  const std::optional<AddressChanged> last = address();
  const bool waits = spec.floating_address && (spec.exclusive || assignment_.active) &&
                     (!last || last->state == AddressChanged::State::Waiting);
  return !waits || now >= thaw_by_;
}

void InstanceLease::end_pause() {
  lease_.end_pause();
  thaw();
}

void InstanceLease::announce_release(Instant now) {
  const bool has = hooks_.acquired() || (hooks_.running() && !hooks_.releasing());
  if (takeover_ && takeover_->has_given_up(has, lease_)) notice_.begin(now);
  if (hooks_.take_late_release()) notice_.begin(now);
  if (has) notice_.cancel();
  send(notice_.step(assignment_.peers, context_.alone_since != kNever, now));
}

void InstanceLease::report(bool promoted, Instant now) {
  const auto reported = [this] {
    return std::tuple(status_.newest_peer, status_.peer_list, status_.follows, status_.took_over,
                      status_.paused, status_.address_conflict, status_.owes_release,
                      status_.release_failure);
  };
  const auto before = reported();
  const bool failsafe = promoted && may_use_failsafe(assignment_.spec);
  status_.newest_peer = failsafe ? failsafe_.newest_peer(status_.newest_peer, lease_) : 0;
  status_.peer_list = failsafe ? failsafe_.peer_list(status_.peer_list, lease_) : 0;
  status_.paused = lease_.paused();
  status_.address_conflict = lease_.address_conflict();
  status_.follows = failsafe_.follows();
  status_.took_over = shall_be_active() && !assignment_.active && lease_.has_address();
  status_.owes_release = hooks_.owes_release() || demote_.is_owed();
  status_.release_failure =
      demote_.failure().empty() ? hooks_.release_failure() : demote_.failure();
  std::string failure = demote_.take_new_failure();
  if (failure.empty()) failure = hooks_.take_new_failure();
  if (!failure.empty()) status_.why = failure;
  const bool alone = lease_.held(now) && !lease_.rests_on_coordinator() && lease_.token() != 0 &&
                     context_.alone_since != kNever && context_.alone_since != context_.started;
  const bool updates_why = alone ? status_.why.empty() : status_.why == kAloneText;
  if (updates_why) status_.why = alone ? kAloneText : "";
  if (updates_why || !failure.empty() || before != reported())
    context_.effects.emplace_back(
        StatusChanged{status_, assignment_.spec.name, failure.empty() && !updates_why});
}

std::optional<AddressChanged> InstanceLease::address() const {
  if (hooks_.acquire_failure().empty()) return lease_.address();
  return AddressChanged{assignment_.instance, AddressChanged::State::Impossible,
                        hooks_.acquire_failure()};
}

Instant InstanceLease::deadline() const {
  return std::min({renews_itself_at(), lease_.deadline(), failsafe_.deadline(), hooks_.deadline(),
                   demote_.deadline(), notice_.deadline(),
                   takeover_ ? takeover_->deadline() : kNever,
                   lease_.paused() ? kNever : thaw_by_});
}

}  // namespace muster::agent
