#include "agent/net/frame_queue.h"

#include <algorithm>
#include <utility>

#include "agent/net/frame_head.h"

namespace muster::agent {
namespace {

constexpr std::size_t kFillBytes = 2 * kPieceBytesMax;
// A large frame is overtaken by other lanes than Control only after it has waited this long. So on
// a fast link, the files of an instance arrive before its assignment.
constexpr Duration kOvertakenAfter = std::chrono::milliseconds(250);

}  // namespace

void FrameQueue::push(Lane lane, Bytes frame, Instant now) {
  bytes_ += frame->size();
  lanes_.at(static_cast<std::size_t>(lane)).frames.push_back({++pushed_, now, std::move(frame)});
}

std::size_t FrameQueue::memory_of(Lane lane) const {
  std::size_t bytes = 0;
  for (const Waiting& frame : lanes_.at(static_cast<std::size_t>(lane)).frames)
    bytes += frame.bytes->size();
  return bytes;
}

FrameQueue::LaneQueue* FrameQueue::next_lane(bool has_room, Instant now) {
  LaneQueue* oldest = nullptr;
  LaneQueue* most_urgent = nullptr;
  for (LaneQueue& lane : lanes_) {
    if (lane.frames.empty()) continue;
    if (most_urgent == nullptr) most_urgent = &lane;
    if (oldest == nullptr || lane.frames.front().number < oldest->frames.front().number)
      oldest = &lane;
  }
  if (oldest == nullptr) return nullptr;
  if (peer_ != Peer::TakesPieces) {
    const bool may_begin = peer_ == Peer::TakesWhole || closing_ || oldest->is_next_small();
    return has_room && may_begin ? oldest : nullptr;
  }
  const bool may_send = has_room && (closing_ || window_.has_room());
  if (may_send && oldest->is_next_small()) return oldest;
  if (most_urgent == lanes_.data()) return most_urgent;
  if (!may_send) return nullptr;
  return now - oldest->frames.front().since < kOvertakenAfter ? oldest : most_urgent;
}

// Returns how many bytes of the frame it has written.
std::size_t FrameQueue::write(LaneQueue& lane, std::string& out) {
  const std::string_view frame = *lane.frames.front().bytes;
  if (lane.is_next_small() || (peer_ == Peer::TakesPieces && &lane == lanes_.data())) {
    append_record(out, WholeFrame{frame});
    return frame.size();
  }
  if (peer_ != Peer::TakesPieces) {
    if (lane.offset == 0) append_frame_head(out, frame.size());
    const std::string_view part = frame.substr(lane.offset, kFillBytes);
    out += part;
    return part.size();
  }
  if (lane.offset == 0) ++lane.in_pieces;
  const std::string_view piece =
      frame.substr(lane.offset, std::clamp(window_.size() / 8, kReceiptEveryBytes, kPieceBytesMax));
  append_record(out, FramePiece{static_cast<Lane>(&lane - lanes_.data()),
                                static_cast<std::uint32_t>(frame.size()),
                                static_cast<std::uint32_t>(lane.offset), piece});
  return piece.size();
}

void FrameQueue::fill(std::string& out, Instant now) {
  while (LaneQueue* lane = next_lane(out.size() < kFillBytes, now)) {
    const std::size_t written = write(*lane, out);
    window_.on_sent(written, now);
    bytes_ -= written;
    lane->offset += written;
    if (lane->offset < lane->frames.front().bytes->size()) continue;
    lane->frames.pop_front();
    lane->offset = 0;
  }
}

void FrameQueue::on_offer(const ResumeOffer& offer) {
  LaneQueue& lane = lanes_.at(static_cast<std::size_t>(offer.lane));
  if (lane.offset == 0 || lane.in_pieces != offer.frame || offer.length <= lane.offset) return;
  const std::string_view frame = *lane.frames.front().bytes;
  if (offer.length >= frame.size() || fnv1a64(frame.substr(0, offer.length)) != offer.checksum)
    return;
  bytes_ -= offer.length - std::exchange(lane.offset, offer.length);
}

}  // namespace muster::agent
