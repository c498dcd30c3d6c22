// Splits a large command into several log entries, and joins them again.
//
// Cores, used by raft_engine. Only a few pieces are uncommitted at a time. Other commands therefore
// wait only for those pieces, and a follower that reconnects continues where it stopped. The
// command takes effect with its last piece. All pieces of one command have the same term, and are
// not interleaved with the pieces of another command.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/model/raft_types.h"

namespace muster::failover {

inline constexpr std::size_t kCommandPieceBytes = std::size_t{64} << 10;

// Used by the leader.
class CommandSplitter {
 public:
  struct Piece {
    raft::Blob data;             // null if no piece is due
    std::uint64_t proposal = 0;  // set for the last piece; otherwise 0
  };

  void add(std::uint64_t proposal, std::string command);
  [[nodiscard]] Piece next(raft::Index applied);
  void on_submitted(raft::Index index);  // for the piece that next() has returned
  // The proposals whose last piece has not been submitted.
  [[nodiscard]] std::vector<std::uint64_t> unfinished() const;

 private:
  struct Waiting {
    std::uint64_t proposal = 0;
    std::string command;
  };
  std::deque<Waiting> waiting_;
  std::size_t offset_ = 0;  // into the first waiting command
  std::deque<raft::Index> unapplied_;
};

// Used by every master that applies the log.
class CommandJoiner {
 public:
  // Call this for each entry in order. Returns the command to apply now, or null.
  [[nodiscard]] raft::Blob take(const raft::Entry& entry);
  // True while a command is incomplete. A snapshot of the state would lack its pieces.
  [[nodiscard]] bool has_pieces() const { return !bytes_.empty(); }

 private:
  raft::Term term_ = 0;
  std::string bytes_;
};

}  // namespace muster::failover
