// Puts frames together from their pieces, and keeps unfinished ones for the peer's next stream.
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

// The beginnings of frames whose streams have ended. Bounded in bytes and in time.
class UnfinishedFrames {
 public:
  void keep(const std::string& peer, std::uint32_t total, std::string bytes, Instant now);
  // One that has that size and begins like this piece; empty: there is none.
  [[nodiscard]] std::string take(const std::string& peer, const FramePiece& first);
  void expire(Instant now);

 private:
  struct Kept {
    std::string peer;
    std::uint32_t total = 0;
    std::string bytes;
    Instant until{};
  };
  std::list<Kept> kept_;  // the oldest first
  std::size_t bytes_ = 0;
};

class FrameAssembler {
 public:
  struct Taken {
    std::string frame{};  // empty: more must come
    std::optional<ResumeOffer> offer{};
  };
  // Nothing: the piece does not follow from those before it. Pre: its total is within the limit.
  [[nodiscard]] std::optional<Taken> take(const FramePiece& piece, const std::string& peer,
                                          UnfinishedFrames& unfinished);
  void give_up(const std::string& peer, UnfinishedFrames& unfinished, Instant now);
  [[nodiscard]] std::size_t memory() const;

 private:
  struct Incoming {
    std::uint32_t count = 0;  // of frames begun
    std::uint32_t total = 0;
    std::string bytes;
    std::string offered;  // from an earlier stream
  };
  std::array<Incoming, kLanes> lanes_;
};

}  // namespace muster::agent
