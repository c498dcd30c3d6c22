// The part of raft_engine that keeps, sends and installs snapshots.
#include <algorithm>
#include <utility>

#include "failover/consensus/raft_engine.h"
#include "failover/consensus/raft_millis.h"
#include "failover/consensus/raft_rules.h"

namespace muster::failover {
namespace {

// A follower that gets a snapshot needs the entries behind it: for so many bytes of them the next
// snapshot waits.
constexpr std::size_t kHeldBytesMax = std::size_t{256} << 20;
// A snapshot is due when the log since the last one has reached its size, so that writing them
// costs no more than twice what is written anyway; or when the log has so many thresholds.
constexpr std::uint64_t kThresholdsMax = 64;
// Snapshots that average this rate cost next to nothing, so a log that grows slowly stays short.
constexpr std::uint64_t kCheapBytesPerMs = 100;
// The log is in memory. So many bytes of it count as a threshold of entries, and so many are kept
// behind a snapshot at most.
constexpr std::uint64_t kThresholdBytes = std::uint64_t{16} << 20;
constexpr std::size_t kTrailingBytesMax = std::size_t{8} << 20;
constexpr std::uint64_t kSnapshotRetryMs = 60'000;

// The oldest entry that stays when there is a snapshot at `index`; that one always does.
raft::Index first_kept(const EntryLog& log, raft::Index index, std::uint64_t trailing) {
  const raft::Index least = index > trailing ? index - trailing + 1 : 1;
  std::size_t bytes = 0;
  for (raft::Index at = index; at >= least && log.at(at) != nullptr; --at) {
    bytes += log.at(at)->data->size();
    if (bytes > kTrailingBytesMax) return std::min(at + 1, index);
  }
  return least;
}

}  // namespace

// --- own ones ---------------------------------------------------------------------------------

void RaftEngine::set_snapshot(const raft::SnapshotMeta& meta, raft::Blob data) {
  snapshot_ = meta;
  snapshot_ms_ = now_ms_;
  snapshot_size_ = data ? data->size() : 0;
  snapshot_data_ = std::move(data);
}

// Those who wait for it get it first.
void RaftEngine::release_snapshot() {
  if (snapshot_data_ == nullptr) return;
  if (leading_ && !leading_->awaiting_snapshot.empty()) {
    for (const MasterId to : std::exchange(leading_->awaiting_snapshot, {})) {
      if (library_.knows(to)) start_transfer(to);
    }
    flush_outbox();
  }
  const bool is_sent = leading_ && !leading_->transfers.empty();
  // No other can be taken before the next commit, which may need the follower that lacks it.
  if (is_sent || library_.committed_configuration_index() > applied_) return;
  if (snapshot_size_ > options_.snapshot_kept_bytes) snapshot_data_.reset();
}

void RaftEngine::own_snapshot_durable(const Write& write) {
  const NextSnapshot written = *std::exchange(next_snapshot_, std::nullopt);
  if (library_.installing() || write.meta.index <= snapshot_.index) return;  // overtaken
  set_snapshot(write.meta, write.data);
  snapshot_bytes_ = written.bytes;
  const auto trailing = static_cast<unsigned>(write.meta.index + 1 - write.first);
  if (carry_out("keeping a snapshot", library_.snapshotted(now_ms_, write.meta, trailing))) {
    log_.drop_before(write.first);
  }
}

void RaftEngine::install_durable(const Write& write) {
  set_snapshot(write.meta, write.data);
  applied_ = write.meta.index;
  joiner_ = {};
  snapshot_bytes_ = applied_bytes_;
  effects_.emplace_back(Restore{write.meta.index, write.data});
  carry_out("installing a snapshot", library_.persisted_snapshot(now_ms_, write.meta));
}

void RaftEngine::want_snapshot() {
  if (next_snapshot_ || library_.installing() || now_ms_ < snapshot_retry_ms_) return;
  if (joiner_.has_pieces()) return;
  const raft::Index fresh = applied_ - snapshot_.index;
  const std::uint64_t bytes = applied_bytes_ - snapshot_bytes_;
  const bool reached = fresh >= options_.snapshot_threshold || bytes >= kThresholdBytes;
  const bool worthwhile = bytes >= snapshot_size_ ||
                          (now_ms_ - snapshot_ms_) * kCheapBytesPerMs >= snapshot_size_ ||
                          fresh >= kThresholdsMax * options_.snapshot_threshold;
  const bool awaited = leading_ && !leading_->awaiting_snapshot.empty();
  if (!awaited && (!reached || !worthwhile || holds_for_transfer())) return;
  // A configuration that is known to be committed and not applied yet is none of this state.
  if (library_.committed_configuration_index() > applied_) return;
  next_snapshot_ = {{applied_, term_of(applied_), library_.committed_configuration_index(),
                     library_.committed_configuration()},
                    applied_bytes_};
  effects_.emplace_back(WantSnapshot{applied_});
}

void RaftEngine::provide_snapshot(raft::Index index, raft::Blob data, Instant now) {
  const bool waits = next_snapshot_ && !next_snapshot_->writing;
  if (!running() || !waits || next_snapshot_->meta.index != index) return;
  advance(now);
  if (data == nullptr) {
    next_snapshot_.reset();
    snapshot_retry_ms_ = now_ms_ + kSnapshotRetryMs;
    return finish();
  }
  if (index == snapshot_.index) {  // it is on the disk already
    next_snapshot_.reset();
    set_snapshot(snapshot_, std::move(data));
    return finish();
  }
  next_snapshot_->writing = true;
  const raft::SnapshotMeta& meta = next_snapshot_->meta;
  const raft::Index keep = first_kept(log_, index, options_.snapshot_trailing);
  writes_.push_back({.ticket = ++last_ticket_,
                     .kind = WriteKind::OwnSnapshot,
                     .first = keep,
                     .meta = meta,
                     .data = data});
  effects_.emplace_back(PutSnapshot{last_ticket_, meta, std::move(data), keep});
  finish();
}

// --- from a leader ----------------------------------------------------------------------------

void RaftEngine::receive_chunk(MasterId from, const std::string& address,
                               const raft::SnapshotChunk& chunk) {
  const raft::SnapshotMeta& meta = chunk.meta;
  const bool have_it = snapshot_.index >= meta.index || term_of(meta.index) == meta.term;
  if (!have_it && meta.index <= commit_index()) return;  // would undo what is committed
  // A chunk is a heartbeat too: those proper may be long behind it.
  receive_append(from, address, {chunk.term, meta.index, meta.term, 0, {}});
  if (!running() || chunk.term != term() || leader() != from) return;
  if (library_.installing() ? is_installing(meta.index) : have_it) {
    receiver_.drop();
    send(from, address, raft::SnapshotAck{term(), meta.index, chunk.total});
  } else if (!library_.installing() || !kRule5) {
    received_ms_ = now_ms_;
    const std::uint64_t offset = receiver_.take(from, chunk);
    send(from, address, raft::SnapshotAck{term(), meta.index, offset});
    if (auto whole = receiver_.take_whole()) receive_install(from, address, std::move(*whole));
  }
  flush_outbox();
}

bool RaftEngine::is_installing(raft::Index index) const {
  return std::any_of(writes_.begin(), writes_.end(), [index](const Write& write) {
    return write.kind == WriteKind::Install && write.meta.index == index;
  });
}

// Rule 5 is receive_chunk()'s: the library leaks a second one while the first is written.
void RaftEngine::receive_install(MasterId from, const std::string& address,
                                 raft::InstallSnapshot install) {
  if (kRule9 && install.term < term()) return tell_term(from, address);
  incoming_ = install;
  feed(from, address, std::move(install));
  incoming_ = {};  // nothing, if the library took it
}

void RaftEngine::begin_install() {
  log_.reset(incoming_.meta.index + 1);
  if (next_snapshot_ && !next_snapshot_->writing) next_snapshot_.reset();
  writes_.push_back({.ticket = ++last_ticket_,
                     .kind = WriteKind::Install,
                     .meta = incoming_.meta,
                     .data = incoming_.data});
  effects_.emplace_back(PutSnapshot{last_ticket_, incoming_.meta, incoming_.data, 0});
  incoming_ = {};
}

// --- to a follower ----------------------------------------------------------------------------

// The library says so again and again until the follower has it.
void RaftEngine::start_transfer(MasterId to) {
  if (!leading_ || snapshot_.index == 0 || snapshot_size_ > kSnapshotBytesMax) return;
  if (snapshot_data_ == nullptr) {
    leading_->awaiting_snapshot.insert(to);
    return;
  }
  leading_->flows.try_emplace(to);
  auto& transfers = leading_->transfers;
  const auto found = transfers.find(to);
  if (found == transfers.end()) {
    const auto fresh = transfers.emplace(to, SnapshotSender(snapshot_, snapshot_data_, now_ms_));
    send_chunks(to, fresh.first->second);
  } else if (found->second.meta().index + 1 < log_.first()) {  // leads nowhere any more
    found->second = SnapshotSender(snapshot_, snapshot_data_, now_ms_);
    send_chunks(to, found->second);
  } else {
    found->second.ask_again(now_ms_);
    send_chunks(to, found->second);
  }
}

void RaftEngine::send_chunks(MasterId to, SnapshotSender& transfer) {
  const std::string address = address_of(to);
  for (raft::SnapshotChunk& chunk : transfer.take(term(), now_ms_)) {
    send(to, address, std::move(chunk));
  }
}

void RaftEngine::receive_snapshot_ack(MasterId from, const raft::SnapshotAck& ack) {
  if (ack.term != term() || role() != raft::Role::Leader) return;
  leading_->heard_ms[from] = now_ms_;
  const auto found = leading_->transfers.find(from);
  if (found == leading_->transfers.end() || found->second.meta().index != ack.index) return;
  found->second.on_ack(ack.offset, now_ms_);
  send_chunks(from, found->second);
  flush_outbox();
}

// Ends those that are over, and sends again what got no answer.
void RaftEngine::advance_transfers() {
  if (leading_) {
    std::erase_if(leading_->transfers, [this](const auto& one) {
      const auto& [to, transfer] = one;
      return now_ms_ - transfer.last_progress() >= to_ms(options_.install_timeout) ||
             !library_.knows(to) || library_.match_index(to) >= transfer.meta().index;
    });
    for (auto& [to, transfer] : leading_->transfers) send_chunks(to, transfer);
  }
  if (!receiver_.empty() && now_ms_ - received_ms_ >= to_ms(options_.install_timeout)) {
    receiver_.drop();
  }
  flush_outbox();
}

bool RaftEngine::holds_for_transfer() const {
  return leading_ && !leading_->transfers.empty() && log_.bytes() < kHeldBytesMax;
}

}  // namespace muster::failover
