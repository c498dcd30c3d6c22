#include "agent/net/frame_assembler.h"

#include <algorithm>
#include <utility>

namespace muster::agent {
namespace {

constexpr std::size_t kUnfinishedBytesMin = std::size_t{64} << 10;  // less is cheap to resend
constexpr std::size_t kUnfinishedBytesMax = rpc::kFrameBytesMax;    // for all frames together
constexpr Duration kUnfinishedKeptFor = std::chrono::minutes(5);

}  // namespace

void UnfinishedFrames::keep(const std::string& peer, std::uint32_t total, std::string bytes,
                            Instant now) {
  if (bytes.size() < kUnfinishedBytesMin) return;
  bytes_ += bytes.size();
  kept_.push_back({peer, total, std::move(bytes), now + kUnfinishedKeptFor});
  expire(now);
}

void UnfinishedFrames::expire(Instant now) {
  while (!kept_.empty() && (bytes_ > kUnfinishedBytesMax || now >= kept_.front().until)) {
    bytes_ -= kept_.front().bytes.size();
    kept_.pop_front();
  }
}

std::string UnfinishedFrames::take(const std::string& peer, const FramePiece& first) {
  const auto found = std::ranges::find_if(kept_, [&](const Kept& one) {
    return one.total == first.total && one.peer == peer && one.bytes.starts_with(first.bytes);
  });
  if (found == kept_.end()) return {};
  std::string bytes = std::move(found->bytes);
  kept_.erase(found);
  bytes_ -= bytes.size();
  return bytes;
}

std::optional<FrameAssembler::Taken> FrameAssembler::take(const FramePiece& piece,
                                                          const std::string& peer,
                                                          UnfinishedFrames& unfinished) {
  Incoming& lane = lanes_.at(static_cast<std::size_t>(piece.lane));
  Taken taken;
  if (lane.bytes.empty()) {
    if (piece.offset != 0) return std::nullopt;
    ++lane.count;
    lane.total = piece.total;
    lane.offered = unfinished.take(peer, piece);
    if (!lane.offered.empty()) {
      taken.offer = {piece.lane, lane.count, static_cast<std::uint32_t>(lane.offered.size()),
                     fnv1a64(lane.offered)};
    }
  }
  if (piece.offset > lane.bytes.size() && piece.offset == lane.offered.size())
    lane.bytes = std::exchange(lane.offered, {});
  if (piece.total != lane.total || piece.offset != lane.bytes.size() ||
      piece.bytes.size() > lane.total - lane.bytes.size())
    return std::nullopt;
  lane.bytes += piece.bytes;
  if (lane.bytes.size() < lane.total) return taken;
  std::string().swap(lane.offered);
  taken.frame.swap(lane.bytes);
  return taken;
}

void FrameAssembler::give_up(const std::string& peer, UnfinishedFrames& unfinished, Instant now) {
  for (Incoming& lane : std::exchange(lanes_, {})) {
    std::string& longest = lane.offered.starts_with(lane.bytes) ? lane.offered : lane.bytes;
    unfinished.keep(peer, lane.total, std::move(longest), now);
  }
}

std::size_t FrameAssembler::memory() const {
  std::size_t bytes = 0;
  for (const Incoming& lane : lanes_) {
    if (!lane.bytes.empty()) bytes += lane.bytes.capacity() + lane.offered.size();
  }
  return bytes;
}

}  // namespace muster::agent
