#include "failover/consensus/command_pieces.h"

#include <memory>
#include <string_view>
#include <utility>

#include "base/big_endian.h"

namespace muster::failover {
namespace {

// No encoded command begins with a zero byte. The mark is followed by the command's size and the
// piece's offset.
constexpr std::string_view kPieceMark{"\0piece\0\1", 8};
constexpr std::size_t kPieceHeadBytes = kPieceMark.size() + 2 * sizeof(std::uint32_t);
// With a round trip of 50 ms, this many pieces fill a link of 25 Mbit/s.
constexpr std::size_t kUnappliedPiecesMax = 3;

}  // namespace

void CommandSplitter::add(std::uint64_t proposal, std::string command) {
  waiting_.push_back({proposal, std::move(command)});
}

CommandSplitter::Piece CommandSplitter::next(raft::Index applied) {
  while (!unapplied_.empty() && unapplied_.front() <= applied) unapplied_.pop_front();
  // A command starts only after the previous one is applied, so that a snapshot can be taken in
  // between.
  if (waiting_.empty() || unapplied_.size() >= (offset_ == 0 ? 1 : kUnappliedPiecesMax)) return {};
  const auto& [proposal, command] = waiting_.front();
  std::string data(kPieceMark);
  append_big_endian(data, static_cast<std::uint32_t>(command.size()));
  append_big_endian(data, static_cast<std::uint32_t>(offset_));
  data.append(command, offset_, kCommandPieceBytes);
  const bool is_last = offset_ + kCommandPieceBytes >= command.size();
  return {std::make_shared<const std::string>(std::move(data)), is_last ? proposal : 0};
}

void CommandSplitter::on_submitted(raft::Index index) {
  unapplied_.push_back(index);
  offset_ += kCommandPieceBytes;
  if (offset_ < waiting_.front().command.size()) return;
  waiting_.pop_front();
  offset_ = 0;
}

std::vector<std::uint64_t> CommandSplitter::unfinished() const {
  std::vector<std::uint64_t> proposals;
  proposals.reserve(waiting_.size());
  for (const Waiting& one : waiting_) proposals.push_back(one.proposal);
  return proposals;
}

raft::Blob CommandJoiner::take(const raft::Entry& entry) {
  if (std::exchange(term_, entry.term) != entry.term) std::string().swap(bytes_);
  if (entry.type != raft::EntryType::Command) return nullptr;
  std::string_view piece = *entry.data;
  if (!piece.starts_with(kPieceMark) || piece.size() <= kPieceHeadBytes) return entry.data;
  piece.remove_prefix(kPieceMark.size());
  const auto total = take_big_endian<std::uint32_t>(piece);
  const auto offset = take_big_endian<std::uint32_t>(piece);
  // No leader writes such a piece. The master that applies it cannot decode it, and stops.
  if (offset != bytes_.size() || offset + piece.size() > total) return entry.data;
  bytes_ += piece;
  if (bytes_.size() < total) return nullptr;
  return std::make_shared<const std::string>(std::exchange(bytes_, {}));
}

}  // namespace muster::failover
