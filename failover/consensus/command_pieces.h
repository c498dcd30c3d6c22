// A large command as several entries of the log.
//
// Cores, used by raft_engine. Only a few pieces are uncommitted at a time, so other commands wait
// for those and not for the whole, and a follower that reconnects goes on where it was. The command
// takes effect with its last piece. The pieces of one command are all of one term, and no other
// command's pieces lie between them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/model/raft_types.h"

namespace muster::failover {

inline constexpr std::uint32_t kCommandPiecesSince = 12;  // kStateVersion
inline constexpr std::size_t kCommandPieceBytes = std::size_t{64} << 10;

// The leader's part.
class CommandSplitter {
 public:
  struct Piece {
    raft::Blob data;             // null: none is due
    std::uint64_t proposal = 0;  // of the last piece; else 0
  };

  void add(std::uint64_t proposal, std::string command);
  [[nodiscard]] Piece next(raft::Index applied);
  void on_submitted(raft::Index index);  // the piece that next() has returned
  // Those whose last piece was not submitted.
  [[nodiscard]] std::vector<std::uint64_t> unfinished() const;

 private:
  struct Waiting {
    std::uint64_t proposal = 0;
    std::string command;
  };
  std::deque<Waiting> waiting_;
  std::size_t offset_ = 0;  // into the first one
  std::deque<raft::Index> unapplied_;
};

// The part of everybody who applies the log.
class CommandJoiner {
 public:
  // For each entry in order. Returns the command that is to be applied now, or null.
  [[nodiscard]] raft::Blob take(const raft::Entry& entry);
  // A snapshot of the state would lack these pieces.
  [[nodiscard]] bool has_pieces() const { return !bytes_.empty(); }

 private:
  raft::Term term_ = 0;
  std::string bytes_;
};

}  // namespace muster::failover
