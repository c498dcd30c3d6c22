// The part of raft_engine that knows why elections begin, and begins some itself.
#include <string>
#include <utility>

#include "failover/consensus/raft_engine.h"
#include "failover/consensus/raft_millis.h"
#include "failover/consensus/raft_rules.h"

namespace muster::failover {
namespace {

// Enough for a vote to get onto a slow disk and to the others, who then do not stand themselves:
// two that stand at once split the votes, and that costs an election timeout.
constexpr std::uint64_t kTurnMs = 200;
constexpr std::uint64_t kAskAgainMs = 50;  // to take over

}  // namespace

void RaftEngine::leader_gone(MasterId leader, Instant now) {
  if (!running()) return;
  advance(now);
  if (role() != raft::Role::Follower || leader == 0 || this->leader() != leader || succession_) {
    return;
  }
  // One after the other in the order of the configuration: who stands at once splits the votes.
  std::uint64_t turn = 0;
  for (const raft::Server& server : library_.configuration()) {
    if (!server.voter || server.id == leader) continue;
    if (server.id == self_) {
      succession_ = {leader, term(), now_ms_ + turn * kTurnMs, false};
      break;
    }
    ++turn;
  }
  finish();
}

// The leader hands over. It asks when this master has everything, and again.
void RaftEngine::take_over(MasterId from, const raft::TimeoutNow& asked) {
  const raft::Index last = last_index();
  if (asked.term != term() || role() != raft::Role::Follower || leader() != from) return;
  if (asked.last_index != last || asked.last_term != term_of(last)) return;
  succession_ = {from, term(), now_ms_, true};
}

// Rule 12: a majority is asked first, at the price of one exchange. Somebody who was removed and
// does not know it deposes nobody then: the removal is in the logs of a majority of those who are
// left, which is too many for a majority of those whom it knows.
void RaftEngine::succeed() {
  if (!succession_ || !running()) return;
  const bool still = role() == raft::Role::Follower && leader() == succession_->leader &&
                     term() == succession_->term && library_.votes(self_);
  if (still && now_ms_ < succession_->at_ms) return;
  // Nobody is elected with what is not on the disk yet. What takes longer than an election timeout
  // is left to that.
  const bool writing = library_.installing() || library_.last_stored() < last_index();
  if (still && writing && now_ms_ - succession_->at_ms < to_ms(options_.election_timeout)) return;
  const Succession due = *std::exchange(succession_, std::nullopt);
  if (!still || writing) return;
  const std::string where = address_of(due.leader);
  if (kRule12) {
    carry_out("standing for election", library_.stand(now_ms_));
  } else {
    feed(due.leader, where, raft::TimeoutNow{term(), last_index(), term_of(last_index())});
  }
  if (role() == raft::Role::Follower) return;
  handed_over_ = due.asked;
  election_reason_ = due.asked ? "the master at " + where + " led and asked this one to take over"
                               : "this master stood for election: the coordinator's process was "
                                 "gone, its port was closed";
}

// Rule 11: the successor is asked when it has everything; what asks it may be lost, so again.
void RaftEngine::advance_hand_over() {
  if (!hand_over_ || !running()) return;
  const auto end = [this](RaftEffect effect) {
    hand_over_.reset();
    effects_.push_back(std::move(effect));
  };
  const MasterId to = hand_over_->to;
  if (role() == raft::Role::Leader && term() == hand_over_->term) {
    const raft::Index match = library_.match_index(to);
    if (!library_.transferring()) {
      return end(TransferFailed{
          {Code::Timeout, "the master at " + address_of(to) +
                              " did not take over in time: it has the log up to entry " +
                              std::to_string(match) + " of " + std::to_string(last_index()) +
                              "; this master leads on"}});
    }
    if (!kRule11 || match < last_index() || now_ms_ < hand_over_->ask_ms) return;
    hand_over_->ask_ms = now_ms_ + kAskAgainMs;
    send(to, address_of(to), raft::TimeoutNow{term(), last_index(), term_of(last_index())});
    return flush_outbox();
  }
  if (const MasterId next = leader(); next != 0 && next != self_) return end(TransferDone{next});
  if (role() == raft::Role::Leader) {
    return end(TransferFailed{
        {Code::Timeout, "no other master took over, and this master was elected again"}});
  }
  if (hand_over_->until_ms == 0) {
    hand_over_->until_ms = now_ms_ + 2 * to_ms(options_.election_timeout);
  }
  if (now_ms_ < hand_over_->until_ms) return;
  end(TransferFailed{
      {Code::Unknown, "this master gave up the leadership, and the new leader is not known yet"}});
}

void RaftEngine::note_vote(MasterId from, const raft::RequestVote& vote) {
  if (vote.pre_vote || vote.term <= term()) return;
  const std::string who = address_of(from);
  election_reason_ = "the master at " + (who.empty() ? std::to_string(from) : who);
  election_reason_ += " stood for election in term " + std::to_string(vote.term);
  handed_over_ = vote.disrupt_leader;
  if (vote.disrupt_leader) election_reason_ += ", as the coordinator asked it to";
}

void RaftEngine::note_timeout(raft::Role before) {
  const auto ago = [this](std::uint64_t then) { return std::to_string(now_ms_ - then) + " ms"; };
  if ((before == raft::Role::Candidate) == (role() == before)) handed_over_ = false;  // as below
  if (before == raft::Role::Leader && role() != before) {
    election_reason_ = "this master gave its office up: no quorum answered it for " +
                       std::to_string(to_ms(options_.election_timeout)) + " ms";
  } else if (before == raft::Role::Candidate && role() == before) {
    election_reason_ = "this master stood for election again: no majority in time";
  } else if (before == raft::Role::Follower && role() != before) {
    election_reason_ =
        followed_.heard_ms == 0
            ? "this master stood for election: it has heard of no coordinator in the " +
                  ago(started_ms_) + " since its start"
            : "this master stood for election: it had not heard the coordinator for " +
                  ago(followed_.heard_ms);
  }
}

}  // namespace muster::failover
