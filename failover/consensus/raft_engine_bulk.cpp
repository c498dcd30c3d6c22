// Replicates large commands, and prevents needless elections while the leader or its followers are
// busy.
#include <algorithm>
#include <utility>

#include "failover/consensus/raft_engine.h"
#include "failover/consensus/raft_millis.h"

namespace muster::failover {

void RaftEngine::propose_in_pieces(std::uint64_t id, std::string command, Instant now) {
  if (!running() || !leading_ || library_.transferring())
    return propose({{id, std::move(command)}}, now);  // propose() refuses it
  advance(now);
  leading_->splitter.add(id, std::move(command));
  finish();
}

void RaftEngine::submit_pieces() {
  while (running() && leading_ && !library_.transferring()) {
    const CommandSplitter::Piece piece = leading_->splitter.next(applied_);
    if (piece.data == nullptr) return;
    const raft::Index index = last_index() + 1;
    Result<LibraryUpdate> step =
        library_.submit(now_ms_, {{term(), raft::EntryType::Command, piece.data}});
    if (!step) return;  // no room; retried after the next event
    leading_->splitter.on_submitted(index);
    if (piece.proposal != 0) leading_->proposals.emplace(index, Proposal{term(), piece.proposal});
    carry_out(std::move(*step));
    follow_up();
  }
}

// The commands fail with Code::Unknown, like commands that may have been committed, so that they
// are proposed again to the next leader.
void RaftEngine::fail_unfinished_commands() {
  for (const std::uint64_t id : std::exchange(leading_->splitter, {}).unfinished()) {
    effects_.emplace_back(ProposalFailed{
        id, {Code::Unknown, "the coordinator changed while the command was sent to the masters"}});
  }
}

bool RaftEngine::is_busy_with(MasterId follower) const {
  const auto flow = leading_->flows.find(follower);
  return leading_->transfers.contains(follower) ||
         (flow != leading_->flows.end() && flow->second.is_busy());
}

// The library's heartbeats must queue behind the entries that were sent before them. A ReadProbe
// that belongs to no read may overtake those entries, so it serves as the keep-alive.
void RaftEngine::keep_followers_alive() {
  if (!leading_ || now_ms_ < leading_->keep_alive_ms) return;
  leading_->keep_alive_ms = now_ms_ + to_ms(options_.heartbeat_interval) / 2;
  std::erase_if(leading_->flows, [this](const auto& one) { return !library_.knows(one.first); });
  for (const raft::Server& server : library_.configuration()) {
    if (is_busy_with(server.id))
      send(server.id, server.address, raft::ReadProbe{term(), kKeepAliveRound});
  }
  flush_outbox();
}

void RaftEngine::note_leader_heard(MasterId leader) {
  const std::uint64_t due_ms = followed_.heard_ms + to_ms(options_.heartbeat_interval);
  if (followed_.term == term() && now_ms_ > due_ms) extension_.on_late(now_ms_ - due_ms, now_ms_);
  followed_ = {leader, term(), now_ms_};
}

// Call this before the library examines its timers.
void RaftEngine::allow_for_slowness() {
  if (role() == raft::Role::Follower && leader() != 0)
    library_.heard_leader(std::min(now_ms_, followed_.heard_ms + extension_.extra(now_ms_)));
  for (const raft::Server& server : library_.configuration()) {
    if (!running() || !leading_ || server.id == self_ || !server.voter) continue;
    const auto heard = leading_->heard_ms.find(server.id);
    const bool is_known = heard != leading_->heard_ms.end();
    if (now_ms_ - (is_known ? heard->second : leading_->since_ms) < TimeoutExtension::kMax)
      note_follower_alive(server.id, server.address);
  }
}

bool RaftEngine::needs_keep_alive() const {
  return leading_ && std::ranges::any_of(leading_->flows, [this](const auto& one) {
           return is_busy_with(one.first);
         });
}

}  // namespace muster::failover
