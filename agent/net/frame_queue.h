// The frames that wait to be sent on a stream, and which bytes of them go next.
//
// A core; owned by FramedStream.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "agent/net/frame_lanes.h"
#include "agent/net/send_window.h"
#include "agent/net/stream_records.h"

namespace muster::agent {

class FrameQueue {
 public:
  enum class Peer {
    Unknown,      // large frames wait for its first answer
    TakesWhole,   // frames leave whole and in order, as fast as TCP takes them
    TakesPieces,  // by lane, within the window
  };
  using Bytes = std::shared_ptr<const std::string>;

  void set_peer(Peer peer) { peer_ = peer; }
  [[nodiscard]] Peer peer() const { return peer_; }
  // No receipt is waited for any more.
  void close() { closing_ = true; }

  void push(Lane lane, Bytes frame, Instant now);
  // Appends some tens of kilobytes at most, and all control frames.
  void fill(std::string& out, Instant now);
  void on_offer(const ResumeOffer& offer);  // ignored unless it is for the same bytes

  [[nodiscard]] SendWindow& window() { return window_; }
  [[nodiscard]] const SendWindow& window() const { return window_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // that wait
  [[nodiscard]] std::size_t memory_of(Lane lane) const;       // its frames, whole

 private:
  struct Waiting {
    std::uint64_t number = 0;  // in the order of push()
    Instant since{};
    Bytes bytes;
  };
  struct LaneQueue {
    std::list<Waiting> frames;
    std::size_t offset = 0;       // so much of the first one has gone
    std::uint32_t in_pieces = 0;  // frames that were begun so
    [[nodiscard]] bool is_next_small() const {
      return frames.front().bytes->size() <= kPieceBytesMax;
    }
  };
  [[nodiscard]] LaneQueue* next_lane(bool has_room, Instant now);
  [[nodiscard]] std::size_t write(LaneQueue& lane, std::string& out);

  Peer peer_ = Peer::Unknown;
  bool closing_ = false;
  std::array<LaneQueue, kLanes> lanes_;
  std::uint64_t pushed_ = 0;
  std::size_t bytes_ = 0;
  SendWindow window_;
};

}  // namespace muster::agent
