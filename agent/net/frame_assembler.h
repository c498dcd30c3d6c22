// Reassembles frames from their pieces, and keeps unfinished frames for the peer's next stream.
//
// Cores; owned by FramedStream.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>

#include "agent/net/stream_records.h"
#include "base/time.h"

namespace muster::agent {

// The received prefixes of frames whose streams have ended. Bounded in bytes and in time.
class UnfinishedFrames {
 public:
  void keep(const std::string& peer, std::uint32_t total, std::string bytes, Instant now);
  // Removes and returns a prefix that matches the peer, the frame size and the first piece. Empty
  // if none matches.
  [[nodiscard]] std::string take(const std::string& peer, const FramePiece& first);
  void expire(Instant now);

 private:
  struct Kept {
    std::string peer;
    std::uint32_t total = 0;
    std::string bytes;
    Instant until{};
  };
  std::list<Kept> kept_;  // oldest first
  std::size_t bytes_ = 0;
};

class FrameAssembler {
 public:
  struct Taken {
    std::string frame{};  // empty if more pieces are needed
    std::optional<ResumeOffer> offer{};
  };
  // Returns nullopt if the piece does not continue the previous pieces. Pre: piece.total is within
  // the frame size limit.
  [[nodiscard]] std::optional<Taken> take(const FramePiece& piece, const std::string& peer,
                                          UnfinishedFrames& unfinished);
  void give_up(const std::string& peer, UnfinishedFrames& unfinished, Instant now);
  [[nodiscard]] std::size_t memory() const;

 private:
  struct Incoming {
    std::uint32_t count = 0;  // frames started on this lane
    std::uint32_t total = 0;
    std::string bytes;
    std::string offered;  // a prefix from an earlier stream, offered to the sender
  };
  std::array<Incoming, kLanes> lanes_;
};

}  // namespace muster::agent
