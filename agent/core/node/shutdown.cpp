#include "agent/core/node/shutdown.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "agent/core/master/master.h"

namespace muster::agent {
namespace {

// The longest wait until all instances are ready elsewhere. Together with the workloads' grace
// period and kLeaveTimeout, it limits the time of a stop: systemd waits for as long as the agent is
// leaving.
constexpr Duration kMoveTimeout = std::chrono::seconds(45);
// The time that the election of a new coordinator may take.
constexpr Duration kElectionWait = std::chrono::seconds(3);
// The time for the masters to commit a shutdown notice.
constexpr Duration kConfirmTimeout = std::chrono::seconds(1);
constexpr Duration kLeaveTimeout = std::chrono::seconds(10);

// The time that a restarted master needs on a busy machine before it can renew a lease.
std::chrono::seconds time_to_load(const ClusterState& state) {
  constexpr std::uint64_t kBytesPerSecond = 10'000'000;
  return std::chrono::seconds((state.kv_bytes + state.config_bytes) / kBytesPerSecond);
}

}  // namespace

bool Shutdown::send_notice() { return session_.send(pending_->notice); }

void Shutdown::request_leave(const Master* master, Instant now) {
  if (leaving_ || (pending_ && pending_->notice.for_good())) return;
  pending_ = Pending{{}, false, now + kElectionWait, now + kElectionWait};
  supervisor_.keep_adopted_units();
  const bool begins = just_started(now);
  const bool leads = master != nullptr && master->successor(now) != 0;
  if (leads) pending_->lead_by = now + kConfirmTimeout;
  const bool waits = !supervisor_.idle() || leads;
  // Announce the shutdown even without waiting, because the coordinator doubts gossip while this
  // agent's heartbeats continue.
  const bool announced = (waits || master == nullptr || !master->active()) && send_notice();
  if (!waits || (!begins && !announced)) return leave(now);
  effects_.push(Notice{Level::Info, "leaving: other nodes take the workloads over first"});
}

void Shutdown::request_restart(Duration return_within, const Master* master, Instant now) {
  if (leaving_ || pending_) return;
  auto wait = std::chrono::duration_cast<std::chrono::milliseconds>(return_within);
  if (master != nullptr && wait.count() != 0) wait += time_to_load(master->state());
  // Wait for an election that is in progress. Otherwise the leases would not be extended, and the
  // restart would count as a failure.
  const bool just_lost = !session_.registered() && now < coordinator_lost_at_ + kElectionWait;
  const bool awaits_election = wait.count() != 0 && (session_.wants_leases() || just_lost);
  session_.hurry(now);
  const Instant by = now + (awaits_election ? kElectionWait : kConfirmTimeout);
  pending_ =
      Pending{{static_cast<std::uint32_t>(wait.count())}, false, by, awaits_election ? by : now};
  if (pending_->notice.for_good() || (!send_notice() && !awaits_election)) pending_->by = now;
}

void Shutdown::on_confirmed(const ShutdownNotice& notice, Instant now) {
  if (!pending_ || pending_->known || pending_->notice != notice) return;
  pending_->known = true;
  pending_->by = now + kMoveTimeout;
  if (notice.for_good()) return;
  pending_->by = session_.wants_leases() ? now + kConfirmTimeout : now;
  pending_->extension_asked = now;
  session_.beat_now(now);
}

bool Shutdown::on_leases_answered(Instant sent_at, Instant now) {
  if (!pending_ || sent_at < pending_->extension_asked) return false;
  pending_->by = now;
  return true;
}

void Shutdown::on_registered() {
  started_at_.reset();
  repeat_notice();
}

void Shutdown::repeat_notice() {
  if (pending_) send_notice();
}

Shutdown::Step Shutdown::step(const Master* master, Instant now) {
  if (!pending_ || effects_.halted()) return Step::None;
  if (leaving_) {  // leave gossip last: a node that has left gets no drain confirmations or leases
    if (!supervisor_.drains().empty() || (!supervisor_.idle() && now < pending_->by))
      return Step::None;
    pending_.reset();
    swim_.leave(now);
    return Step::Advanced;
  }
  if (session_.registered()) pending_->alone_by = now + kElectionWait;
  const bool given_up = now >= std::min(pending_->by, pending_->alone_by);
  if (!pending_->notice.for_good()) return given_up ? Step::Restart : Step::None;
  // Instances of a workload that runs on every node are not replaced elsewhere.
  const bool moved = std::all_of(
      supervisor_.instances().begin(), supervisor_.instances().end(), [](const auto& one) {
        return (one.second.finished() && !one.second.status().owes_release) ||
               one.second.spec().on_every_node;
      });
  if (now >= pending_->lead_by || (master != nullptr && !master->active()))
    pending_->lead_by = kNever;
  if ((!moved || pending_->lead_by != kNever) && !given_up) return Step::None;
  leave(now);
  return Step::Advanced;
}

void Shutdown::leave(Instant now) {
  leaving_ = true;
  effects_.push(Notice{Level::Info, "leaving: stopping workloads and notifying the other nodes"});
  // No one would supervise a process that outlives this agent, so wait until the slowest instance
  // has exited or was killed.
  const Instant stopped_by = supervisor_.stop_all(now);
  pending_ = Pending{{}, true, session_.registered() ? stopped_by : now, kNever};
  leave_by_ = stopped_by + kLeaveTimeout;
}

void Shutdown::finish_leaving(Instant now) {
  if (!leaving_ || effects_.halted()) return;
  if (!(supervisor_.idle() && swim_.leave_done()) && now < leave_by_) return;
  effects_.push(Halt{0, "left the cluster"});
}

Instant Shutdown::deadline() const {
  if (!pending_) return leave_by_;
  if (leaving_ && !supervisor_.drains().empty()) return leave_by_;
  return std::min({leave_by_, pending_->by, pending_->alone_by, pending_->lead_by});
}

bool Shutdown::just_started(Instant now) const {
  return started_at_ && now < *started_at_ + kElectionWait;
}

}  // namespace muster::agent
