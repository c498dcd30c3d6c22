// The part of Node that goes without harm: for good, or to be back in a moment.
//
// Who leaves has its work taken over first: the coordinator places instances elsewhere and stops
// each one here when it is not needed any more. Who restarts has the masters know it, so that they
// wait for it before they replace what runs on here, and extend its leases for that time. Without a
// coordinator nobody is waited for, but by an agent that has only just begun, that holds leases,
// or that restarts just after it has lost its coordinator.
#include <algorithm>
#include <utility>

#include "agent/core/node/node.h"

namespace muster::agent {
namespace {

// Until others are ready for all that runs here. With the time that a workload has to end and
// kLeavePatience it bounds a stop: systemd waits for as long as the agent leaves.
constexpr Duration kMovePatience = std::chrono::seconds(45);
constexpr Duration kAlonePatience = std::chrono::seconds(3);  // a new coordinator is elected
// The masters agree on a word, unless one is too old for it.
constexpr Duration kKnownPatience = std::chrono::seconds(1);
constexpr Duration kLeavePatience = std::chrono::seconds(10);

// What the next agent of a master needs before it can renew a lease, on a busy machine.
std::chrono::seconds time_to_load(const ClusterState& state) {
  constexpr std::uint64_t kBytesPerSecond = 10'000'000;
  return std::chrono::seconds((state.kv_bytes + state.config_bytes) / kBytesPerSecond);
}

}  // namespace

bool Node::say_parting() {
  return session_.peer_reads() >= NodeParting::kKind.since && session_.send(going_->parting);
}

void Node::on(const LeaveRequested& /*event*/, Instant now) {
  if (leaving_ || (going_ && going_->parting.for_good())) return;
  going_ = Going{{}, false, now + kAlonePatience, now + kAlonePatience};
  const bool begins = begun_ && now < *begun_ + kAlonePatience;
  const bool leads = master_ && master_->successor(now) != 0;
  if (leads) going_->lead_by = now + kKnownPatience;
  const bool waits = !supervisor_.idle() || leads;
  // Even if it does not wait: the coordinator doubts gossip while this agent's heartbeats go on.
  const bool announced = (waits || !master_ || !master_->active()) && say_parting();
  if (!waits || (!begins && !announced)) return leave(now);
  emit(Notice{Level::Info, "leaving: other nodes take the workloads over first"});
}

void Node::on(const RestartRequested& /*event*/, Instant now) {
  if (leaving_ || going_) return;
  auto wait = std::chrono::duration_cast<std::chrono::milliseconds>(options_.return_within);
  if (master_ && wait.count() != 0) wait += time_to_load(master_->state());
  // An election under way must not cost the leases their extension.
  // Nor may it turn the restart into a failure.
  const bool just_lost = !session_.registered() && now < coordinator_lost_at_ + kAlonePatience;
  const bool patient = wait.count() != 0 && (session_.wants_leases() || just_lost);
  session_.hurry(now);
  const Instant by = now + (patient ? kAlonePatience : kKnownPatience);
  going_ = Going{{static_cast<std::uint32_t>(wait.count())}, false, by, patient ? by : now};
  if (going_->parting.for_good() || (!say_parting() && !patient)) going_->by = now;
}

void Node::on_parting_known(const Parting& parting, Instant now) {
  if (!going_ || going_->known || going_->parting != parting) return;
  going_->known = true;
  going_->by = now + kMovePatience;
  if (parting.for_good()) return;
  const bool extends = session_.wants_leases() && session_.peer_reads() >= kPausesSince;
  going_->by = extends ? now + kKnownPatience : now;
  going_->extension_asked = now;
  session_.beat_now(now);
}

bool Node::part(Instant now) {
  if (!going_ || halted_) return false;
  if (leaving_) {  // a node that has left gets no confirmations for its drains
    if (!supervisor_.drains().empty()) return false;
    going_.reset();
    swim_.leave(now);
    return true;
  }
  if (session_.registered()) going_->alone_by = now + kAlonePatience;
  const bool given_up = now >= std::min(going_->by, going_->alone_by);
  if (!going_->parting.for_good()) {
    if (!given_up) return false;
    drain_supervisor(now);  // the lease keeper gets the extended leases first
    halted_ = true;
    emit(Halt{0, "stopping to be started again; workloads run on"});
    return false;
  }
  // What runs on every node is replaced nowhere.
  const bool moved = std::all_of(
      supervisor_.instances().begin(), supervisor_.instances().end(),
      [](const auto& one) { return one.second.finished() || one.second.spec().on_every_node; });
  if (now >= going_->lead_by || (master_ && !master_->active())) going_->lead_by = kNever;
  if ((!moved || going_->lead_by != kNever) && !given_up) return false;
  leave(now);
  return true;
}

void Node::leave(Instant now) {
  leaving_ = true;
  going_ = Going{{}, true, kNever, kNever};
  emit(Notice{Level::Info, "leaving: stopping workloads and telling the others"});
  // Nobody looks after what outlives this agent: it waits for the slowest to end, or to be killed.
  leave_by_ = supervisor_.stop_all(now) + kLeavePatience;
}

void Node::finish_leaving(Instant now) {
  if (!leaving_ || halted_) return;
  if (!(supervisor_.idle() && swim_.leave_done()) && now < leave_by_) return;
  halted_ = true;
  emit(Halt{0, "left the cluster"});
}

}  // namespace muster::agent
