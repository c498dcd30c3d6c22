// Queues the outgoing frames of a stream, and decides which bytes are sent next.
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
    Unknown,      // large frames wait for the peer's first response
    TakesWhole,   // frames are sent whole and in order, as fast as TCP accepts them
    TakesPieces,  // frames are sent by lane, within the send window
  };
  using Bytes = std::shared_ptr<const std::string>;

  void set_peer(Peer peer) { peer_ = peer; }
  [[nodiscard]] Peer peer() const { return peer_; }
  // From now on, sending does not wait for receipts.
  void close() { closing_ = true; }

  void push(Lane lane, Bytes frame, Instant now);
  // Appends all control frames, and at most a few tens of kilobytes of other frames.
  void fill(std::string& out, Instant now);
  void on_offer(const ResumeOffer& offer);  // ignored unless it matches the frame being sent

  [[nodiscard]] SendWindow& window() { return window_; }
  [[nodiscard]] const SendWindow& window() const { return window_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // not yet sent
  [[nodiscard]] std::size_t memory_of(Lane lane) const;       // the full size of the lane's frames

 private:
  struct Waiting {
    std::uint64_t number = 0;  // in the order of push()
    Instant since{};
    Bytes bytes;
  };
  struct LaneQueue {
    std::list<Waiting> frames;
    std::size_t offset = 0;       // bytes of the first frame already sent
    std::uint32_t in_pieces = 0;  // frames that were started in pieces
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
