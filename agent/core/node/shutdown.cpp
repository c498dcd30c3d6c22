// The part of Node that shuts the agent down gracefully, either to leave the cluster or to restart.
//
// An agent that leaves first has its work moved: the coordinator places the instances elsewhere,
// and stops each local instance when it is no longer needed. An agent that restarts notifies the
// masters, so that they wait for it before they replace its running instances, and extend its
// leases for that time. An agent without a coordinator does not wait, unless it has just started,
// holds leases, or restarts just after it lost its coordinator.
#include <algorithm>
#include <utility>

#include "agent/core/node/node.h"

namespace muster::agent {
namespace {

// The longest wait until all instances are ready elsewhere. Together with the workloads' grace
// period and kLeaveTimeout, it limits the time of a stop: systemd waits for as long as the agent is
// leaving.
constexpr Duration kMoveTimeout = std::chrono::seconds(45);
// The time that the election of a new coordinator may take.
constexpr Duration kElectionWait = std::chrono::seconds(3);
// The time for the masters to commit a shutdown notice. They cannot if one of them is too old for
// it.
constexpr Duration kConfirmTimeout = std::chrono::seconds(1);
constexpr Duration kLeaveTimeout = std::chrono::seconds(10);

// The time that a restarted master needs on a busy machine before it can renew a lease.
std::chrono::seconds time_to_load(const ClusterState& state) {
  constexpr std::uint64_t kBytesPerSecond = 10'000'000;
  return std::chrono::seconds((state.kv_bytes + state.config_bytes) / kBytesPerSecond);
}

}  // namespace

bool Node::send_shutdown_notice() {
  return session_.peer_reads() >= NodeShutdownNotice::kKind.since &&
         session_.send(shutdown_->notice);
}

void Node::on(const LeaveRequested& /*event*/, Instant now) {
  if (leaving_ || (shutdown_ && shutdown_->notice.for_good())) return;
  shutdown_ = PendingShutdown{{}, false, now + kElectionWait, now + kElectionWait};
  const bool begins = begun_ && now < *begun_ + kElectionWait;
  const bool leads = master_ && master_->successor(now) != 0;
  if (leads) shutdown_->lead_by = now + kConfirmTimeout;
  const bool waits = !supervisor_.idle() || leads;
  // Announce the shutdown even without waiting, because the coordinator doubts gossip while this
  // agent's heartbeats continue.
  const bool announced = (waits || !master_ || !master_->active()) && send_shutdown_notice();
  if (!waits || (!begins && !announced)) return leave(now);
  emit(Notice{Level::Info, "leaving: other nodes take the workloads over first"});
}

void Node::on(const RestartRequested& /*event*/, Instant now) {
  if (leaving_ || shutdown_) return;
  auto wait = std::chrono::duration_cast<std::chrono::milliseconds>(options_.return_within);
  if (master_ && wait.count() != 0) wait += time_to_load(master_->state());
  // Wait for an election that is in progress. Otherwise the leases would not be extended, and the
  // restart would count as a failure.
  const bool just_lost = !session_.registered() && now < coordinator_lost_at_ + kElectionWait;
  const bool awaits_election = wait.count() != 0 && (session_.wants_leases() || just_lost);
  session_.hurry(now);
  const Instant by = now + (awaits_election ? kElectionWait : kConfirmTimeout);
  shutdown_ = PendingShutdown{
      {static_cast<std::uint32_t>(wait.count())}, false, by, awaits_election ? by : now};
  if (shutdown_->notice.for_good() || (!send_shutdown_notice() && !awaits_election))
    shutdown_->by = now;
}

void Node::on_shutdown_confirmed(const ShutdownNotice& notice, Instant now) {
  if (!shutdown_ || shutdown_->known || shutdown_->notice != notice) return;
  shutdown_->known = true;
  shutdown_->by = now + kMoveTimeout;
  if (notice.for_good()) return;
  const bool extends = session_.wants_leases() && session_.peer_reads() >= kRelease0_10;
  shutdown_->by = extends ? now + kConfirmTimeout : now;
  shutdown_->extension_asked = now;
  session_.beat_now(now);
}

bool Node::step_shutdown(Instant now) {
  if (!shutdown_ || halted_) return false;
  if (leaving_) {  // a node that has left gets no confirmations for its drains
    if (!supervisor_.drains().empty()) return false;
    shutdown_.reset();
    swim_.leave(now);
    return true;
  }
  if (session_.registered()) shutdown_->alone_by = now + kElectionWait;
  const bool given_up = now >= std::min(shutdown_->by, shutdown_->alone_by);
  if (!shutdown_->notice.for_good()) {
    if (!given_up) return false;
    drain_supervisor(now);  // the lease keeper gets the extended leases first
    halted_ = true;
    emit(Halt{0, "stopping to be started again; workloads run on"});
    return false;
  }
  // Instances of a workload that runs on every node are not replaced elsewhere.
  const bool moved = std::all_of(
      supervisor_.instances().begin(), supervisor_.instances().end(),
      [](const auto& one) { return one.second.finished() || one.second.spec().on_every_node; });
  if (now >= shutdown_->lead_by || (master_ && !master_->active())) shutdown_->lead_by = kNever;
  if ((!moved || shutdown_->lead_by != kNever) && !given_up) return false;
  leave(now);
  return true;
}

void Node::leave(Instant now) {
  leaving_ = true;
  shutdown_ = PendingShutdown{{}, true, kNever, kNever};
  emit(Notice{Level::Info, "leaving: stopping workloads and notifying the other nodes"});
  // No one would supervise a process that outlives this agent, so wait until the slowest instance
  // has exited or was killed.
  leave_by_ = supervisor_.stop_all(now) + kLeaveTimeout;
}

void Node::finish_leaving(Instant now) {
  if (!leaving_ || halted_) return;
  if (!(supervisor_.idle() && swim_.leave_done()) && now < leave_by_) return;
  halted_ = true;
  emit(Halt{0, "left the cluster"});
}

}  // namespace muster::agent
