// The half of raft_engine that speaks with the other masters.
#include <algorithm>
#include <cstddef>
#include <utility>

#include "failover/consensus/raft_check.h"
#include "failover/consensus/raft_engine.h"
#include "failover/consensus/raft_millis.h"
#include "failover/consensus/raft_rules.h"

namespace muster::failover {
namespace {

// An AppendEntries is cut here, so that a follower keeps what has arrived when its stream breaks.
constexpr std::size_t kAppendBytesMax = std::size_t{256} << 10;
constexpr std::uint16_t kFeatures = 1;       // as the library says in this version
constexpr std::uint16_t kCapacity = 0xffff;  // the store reports a full disk by itself
// Beyond that a follower that is far behind learns a little later that it is not any more.
constexpr std::size_t kPendingCommitsMax = 256;

}  // namespace

// --- messages in ------------------------------------------------------------------------------

void RaftEngine::on_message(MasterId from, const std::string& address, const raft::Message& message,
                            Instant now) {
  if (!running()) return;
  advance(now);
  if (from == self_ || !is_message(from, message)) return;
  if (!library_.knows(from) && !may_say_unknown(message)) return;
  const std::string where = address.empty() ? address_of(from) : address;
  if (where.empty() || !remember(from, where, message)) return;
  receive(from, where, message);
  finish();
}

// Takes down how far the sender is, and how far others are by what it says. False: of this master
// it says more than can be true if the disk is the one that this master always had (rule 13).
bool RaftEngine::remember(MasterId from, const std::string& address, const raft::Message& message) {
  const std::vector<raft::Reached>* said = nullptr;
  raft::Reached sender{from, 0, 0};  // what it says in a term it says when that is on its disk
  if (const auto* append = get_if<raft::AppendEntries>(&message)) {
    said = &append->reached;
    sender.term = append->term;
  } else if (const auto* vote = get_if<raft::RequestVote>(&message)) {
    said = &vote->reached;
    sender.term = vote->pre_vote ? 0 : vote->term;
  } else if (const auto* voted = get_if<raft::RequestVoteResult>(&message)) {
    said = &voted->reached;
    sender.term = voted->pre_vote ? 0 : voted->term;
  } else if (const auto* result = get_if<raft::AppendEntriesResult>(&message)) {
    const bool to_us = role() == raft::Role::Leader && result->term == term();
    sender.term = result->term;
    if (to_us && result->rejected == 0) sender.index = result->last_index;
    // Who refuses hears how far it once was before it is sent more.
    if (result->rejected != 0 && leading_) leading_->reminded_ms.erase(from);
  }
  if (sender.term != 0 && library_.knows(from)) memory_.note(sender);
  if (said == nullptr) return true;
  for (const raft::Reached& one : *said) {
    if (one.master != self_) {
      if (library_.knows(one.master)) memory_.note(one);
      continue;
    }
    if (!kRule13 || !memory_.is_set_back(one)) continue;
    stop("hearing from " + address,
         {Code::DataLoss,
          "this master had the log up to entry " + std::to_string(one.index) + " in term " +
              std::to_string(one.term) +
              ", which its disk does not know: it was set back to an "
              "older state. Who forgot what it acknowledged must not vote: replace this master"});
    return false;
  }
  return true;
}

// What this master, leading, tells another with the first message, then once a heartbeat.
std::vector<raft::Reached> RaftEngine::reminder(MasterId to) {
  if (leading_) {
    std::uint64_t& last = leading_->reminded_ms[to];
    if (last != 0 && now_ms_ - last < to_ms(options_.heartbeat_interval)) return {};
    last = now_ms_;
  }
  std::vector<raft::Reached> all = memory_.others();
  all.push_back({self_, term(), library_.last_stored()});
  return all;
}

std::string RaftEngine::address_of(MasterId id) const {
  for (const raft::Server& server : library_.configuration()) {
    if (server.id == id) return server.address;
  }
  return {};
}

bool RaftEngine::may_say_unknown(const raft::Message& message) const {
  if (holds_alternative<raft::RequestVote>(message)) {
    return library_.committed_configuration_index() != 0;  // before that there is no vote to give
  }
  return holds_alternative<raft::AppendEntries>(message) ||
         holds_alternative<raft::SnapshotChunk>(message) ||
         holds_alternative<raft::ReadProbe>(message);
}

void RaftEngine::receive(MasterId from, const std::string& address, const raft::Message& message) {
  if (const auto* append = get_if<raft::AppendEntries>(&message)) {
    receive_append(from, address, *append);
  } else if (const auto* chunk = get_if<raft::SnapshotChunk>(&message)) {
    receive_chunk(from, address, *chunk);
  } else if (const auto* ack = get_if<raft::SnapshotAck>(&message)) {
    receive_snapshot_ack(from, *ack);
  } else if (const auto* result = get_if<raft::AppendEntriesResult>(&message)) {
    receive_result(from, address, *result);
  } else if (const auto* voted = get_if<raft::RequestVoteResult>(&message)) {
    // Rule 3: the library reads what only a candidate has, whatever it is. And nobody grants more
    // than was asked for, which is at most the next term.
    if (kRule3 && role() != raft::Role::Candidate) return;
    if (voted->granted && voted->term > term() + 1) return;
    feed(from, address, *voted);
  } else if (const auto* probe = get_if<raft::ReadProbe>(&message)) {
    receive_probe(from, address, *probe);
  } else if (const auto* echo = get_if<raft::ReadEcho>(&message)) {
    receive_echo(from, address, *echo);
  } else if (const auto* vote = get_if<raft::RequestVote>(&message)) {
    note_vote(from, *vote);
    // Rule 14: without a vote the library never takes its leader for gone, and hears nobody else.
    const bool misses = now_ms_ - followed_.heard_ms >= to_ms(options_.election_timeout);
    raft::RequestVote asked = *vote;
    if (kRule14 && misses && !library_.votes(self_)) asked.disrupt_leader = true;
    feed(from, address, asked);
  } else if (const auto* now = get_if<raft::TimeoutNow>(&message)) {
    take_over(from, *now);
  }
}

void RaftEngine::receive_probe(MasterId from, const std::string& address,
                               const raft::ReadProbe& probe) {
  if (probe.term != term() || role() != raft::Role::Follower || leader() != from) return;
  if (probe.round == kKeepAliveRound) {
    library_.heard_leader(now_ms_);
    note_leader_heard(from);
  }
  send(from, address, raft::ReadEcho{probe.term, probe.round});
  flush_outbox();
}

void RaftEngine::receive_echo(MasterId from, const std::string& address,
                              const raft::ReadEcho& echo) {
  if (echo.term != term() || role() != raft::Role::Leader) return;
  leading_->heard_ms[from] = now_ms_;
  if (echo.round != kKeepAliveRound) return reads_.on_echo(from, echo.round);
  note_follower_alive(from, address);
}

// To the library the follower confirms once more what it has confirmed before.
void RaftEngine::note_follower_alive(MasterId follower, const std::string& address) {
  feed(follower, address,
       raft::AppendEntriesResult{term(), 0, library_.match_index(follower), kFeatures, kCapacity});
}

// A term has one leader. The library asserts that and does not survive a second one.
bool RaftEngine::is_forged(raft::Term term, MasterId from) const {
  return term == library_.term() && leader() != 0 && leader() != from;
}

// Rule 9: the library leaves what it confirms here to chance.
void RaftEngine::tell_term(MasterId from, const std::string& address) {
  send(from, address, raft::AppendEntriesResult{term(), 0, 0, kFeatures, kCapacity});
  flush_outbox();
}

void RaftEngine::receive_append(MasterId from, const std::string& address,
                                raft::AppendEntries append) {
  if (is_forged(append.term, from)) return;
  if (kRule9 && append.term < term()) return tell_term(from, address);
  // Rule 2: the library refuses what precedes its own snapshot. All of that is committed, hence
  // the same everywhere: what is left begins at the snapshot.
  if (kRule2 && !library_.installing() && append.prev_index < snapshot_.index &&
      term_of(append.prev_index) == 0) {
    const auto known =
        std::min<std::uint64_t>(snapshot_.index - append.prev_index, append.entries.size());
    append.entries.erase(append.entries.begin(),
                         append.entries.begin() + static_cast<std::ptrdiff_t>(known));
    append.prev_index = snapshot_.index;
    append.prev_term = snapshot_.term;
    if (!append.entries.empty() && append.entries.front().term < snapshot_.term) return;
  }
  // Rule 1: the library takes the index of the first new entry for that of every configuration
  // in a message. So each configuration begins a message of its own.
  std::size_t begin = 0;
  do {
    std::size_t end = std::min(begin + 1, append.entries.size());
    while (end < append.entries.size() &&
           (!kRule1 || append.entries[end].type != raft::EntryType::Change)) {
      ++end;
    }
    raft::AppendEntries part{
        append.term, append.prev_index + begin, append.prev_term, append.leader_commit, {}};
    if (begin > 0) {
      part.prev_term = append.entries[begin - 1].term;
      if (term_of(part.prev_index) != part.prev_term) return;  // the part before was refused
    }
    if (begin == 0 && end == append.entries.size()) {
      part.entries = std::exchange(append.entries, {});
    } else {
      part.entries.assign(append.entries.begin() + static_cast<std::ptrdiff_t>(begin),
                          append.entries.begin() + static_cast<std::ptrdiff_t>(end));
    }
    if (kRule8 && !part.entries.empty() && part.entries[0].type == raft::EntryType::Change) {
      commit_configuration_before(part);
      if (!running()) return;
    }
    feed(from, address, std::move(part));
    follow_up();
    begin = end;
  } while (running() && begin < append.entries.size());
  const bool told = running() && role() == raft::Role::Follower && leader() == from;
  if (!told || append.leader_commit == 0) return;
  if (!told_.empty() && told_.back().commit == append.leader_commit) told_.pop_back();
  if (told_.size() >= kPendingCommitsMax) told_.pop_back();
  told_.push_back({append.leader_commit, append.term, now_ms_});
}

// Rule 8. Whoever wrote the configuration at index i in term t had seen every earlier one of its
// log committed: it serves, and the library lets it write one, only then (rule 4). An entry of
// that index and term has the same entries before it in every log. So once i follows what is in
// this log, the configuration before it, of whatever term, is committed; whoever sends i now, a
// leader that was just restarted perhaps, need not know that itself. Nothing of the kind follows
// from other entries: a configuration that only a command follows may still be lost with both.
// Without this, were i lost, this master would go back beyond the one before it, and count quorums
// by masters of the past.
void RaftEngine::commit_configuration_before(const raft::AppendEntries& append) {
  const raft::Index open = library_.uncommitted_configuration_index();
  if (open == 0 || open > append.prev_index || library_.installing()) return;
  if (term_of(append.prev_index) != append.prev_term) return;  // will be refused
  carry_out("a change of masters", library_.committed(now_ms_, open, library_.configuration()));
}

void RaftEngine::receive_result(MasterId from, const std::string& address,
                                const raft::AppendEntriesResult& result) {
  // Rule 6: what a follower has once confirmed in a term it does not refuse in that term, so this
  // is an old message. The library would go back before what is confirmed, and stay there.
  if (kRule6 && result.rejected != 0 && role() == raft::Role::Leader && result.term == term() &&
      result.rejected <= library_.match_index(from)) {
    return;
  }
  if (role() == raft::Role::Leader && result.term == term()) {
    leading_->heard_ms[from] = now_ms_;
    if (result.rejected != 0) leading_->flows[from].on_refused();
  }
  feed(from, address, result);
}

void RaftEngine::feed(MasterId from, const std::string& address, const LibraryBody& message) {
  Result<LibraryUpdate> step = library_.receive(now_ms_, from, address, message);
  if (!step) {
    stop("receiving from " + address, step.error());
    return;
  }
  raft::Term as_leader = 0;
  if (const auto* append = get_if<raft::AppendEntries>(&message)) as_leader = append->term;
  if (const auto* install = get_if<raft::InstallSnapshot>(&message)) as_leader = install->term;
  if (as_leader != 0 && as_leader == term() && role() == raft::Role::Follower) {
    note_leader_heard(from);
  }
  if (leading_) leading_->flows[from].on_confirmed(library_.match_index(from));
  carry_out(std::move(*step));
}

// --- messages out -----------------------------------------------------------------------------

void RaftEngine::send(MasterId to, const std::string& address, raft::Message message) {
  outbox_.push_back({vote_ticket_, {to, address, std::move(message)}});
}

void RaftEngine::enqueue(LibraryMessage message) {
  if (holds_alternative<raft::AppendEntries>(message.message)) {
    enqueue_entries(message);
  } else if (auto* result = get_if<raft::AppendEntriesResult>(&message.message)) {
    send(message.to, message.address, *result);
  } else if (auto* voted = get_if<raft::RequestVoteResult>(&message.message)) {
    // Rule 7: a refusal for a lower term tells the higher one.
    if (kRule7 && voted->pre_vote && !voted->granted) voted->term = std::max(voted->term, term());
    voted->reached = memory_.others();
    send(message.to, message.address, *voted);
  } else if (auto* vote = get_if<raft::RequestVote>(&message.message)) {
    vote->reached = memory_.others();
    send(message.to, message.address, *vote);
  } else if (auto* now = get_if<raft::TimeoutNow>(&message.message)) {
    if (!kRule11) send(message.to, message.address, *now);  // else advance_hand_over() does
  } else {
    start_transfer(message.to);
  }
}

void RaftEngine::enqueue_entries(const LibraryMessage& message) {
  auto part = get<raft::AppendEntries>(message.message);
  part.reached = reminder(message.to);
  AppendFlow::Range range{part.prev_index, part.prev_index + message.entries};
  if (leading_) range = leading_->flows[message.to].take(range, log_);
  if (std::exchange(part.prev_index, range.after) != range.after)
    part.prev_term = term_of(range.after);
  raft::Index next = range.after + 1;
  const raft::Index end = range.last + 1;
  do {
    part.entries.reserve(end - next);
    std::size_t bytes = 0;
    for (; next < end; ++next) {
      const raft::Entry* entry = log_.at(next);
      CHECK(entry != nullptr);  // the library's log is ours
      bytes += entry->data->size();
      if (!part.entries.empty() && bytes > kAppendBytesMax) break;
      part.entries.push_back(*entry);
    }
    raft::AppendEntries rest{part.term, next - 1, part.prev_term, part.leader_commit, {}};
    if (!part.entries.empty()) rest.prev_term = part.entries.back().term;
    send(message.to, message.address, std::exchange(part, std::move(rest)));
  } while (next < end);
}

void RaftEngine::flush_outbox() {
  while (!outbox_.empty() && outbox_.front().after <= durable_) {
    effects_.emplace_back(std::move(outbox_.front().message));
    outbox_.pop_front();
  }
}

}  // namespace muster::failover
