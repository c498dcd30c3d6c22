#include "agent/net/framed_stream.h"

#include <utility>

namespace muster::agent {
namespace {

constexpr std::uint32_t kPiecesProtocol = 2;
static_assert(rpc::kProtocolMax + 1 == kPiecesProtocol);
// The first frame is a Hello, which is small. A peer gets no more memory than this before its
// Hello.
constexpr std::size_t kFirstFrameBytesMax = 4096;
constexpr Duration kProgressEvery = std::chrono::milliseconds(250);

tl::unexpected<BrokenStream> malformed(std::string why) {
  return tl::unexpected(BrokenStream{"malformed", std::move(why)});
}

}  // namespace

Status FramedStream::send(const rpc::Frame& frame, Instant now) {
  std::string bytes;
  const auto* hello = get_if<rpc::Hello>(&frame);
  if (hello != nullptr && hello->protocol_max == rpc::kProtocolMax) {
    rpc::Hello raised = *hello;
    raised.protocol_max = kPiecesProtocol;
    bytes = context_->encode(raised);
    announced_ = true;
  } else {
    bytes = context_->encode(frame);
  }
  const std::size_t size = bytes.size();
  if (size > rpc::kFrameBytesMax) {
    return fail(Code::InvalidArgument,
                "a frame of " + std::to_string(size) + " bytes is too large to send");
  }
  if (queue_.bytes() + size > kQueueBytesMax)
    return fail(Code::Exhausted, "it does not read what is sent to it");
  FrameQueue::Bytes shared = size > kPieceBytesMax ? context_->last_large.lock() : nullptr;
  if (shared == nullptr || *shared != bytes)
    shared = std::make_shared<const std::string>(std::move(bytes));
  if (size > kPieceBytesMax) context_->last_large = shared;
  queue_.push(lane_of(frame, size), std::move(shared), now);
  return {};
}

void FramedStream::fill(std::string& out, Instant now) {
  if (!answers_.empty()) out += std::exchange(answers_, {});
  queue_.fill(out, now);
  note_transfer(is_sending());
}

void FramedStream::note_transfer(bool transfers) {
  if (std::exchange(transfers_, transfers) == transfers) return;
  transfers ? ++context_->transfers : --context_->transfers;
}

std::optional<BrokenStream> FramedStream::receive(std::string_view bytes, const OnFrame& on_frame,
                                                  const ReadPath& read_path, Instant now) {
  context_->unfinished.expire(now);
  reader_.feed(bytes);
  while (true) {
    const auto record = reader_.next(greeted_ ? rpc::kFrameBytesMax : kFirstFrameBytesMax);
    if (!record) return record.error();
    if (!*record) break;
    Step frame = take(**record, read_path, now);
    if (!frame) return frame.error();
    if (*frame && !on_frame(std::move(**frame))) return std::nullopt;
  }
  moved_ = moved_ || (greeted_ && memory() != 0);
  if (queue_.peer() == FrameQueue::Peer::TakesPieces &&
      received_ - confirmed_ >= kReceiptEveryBytes) {
    confirmed_ = received_;
    append_record(answers_, Receipt{received_});
  }
  return std::nullopt;
}

FramedStream::Step FramedStream::take(const StreamRecord& record, const ReadPath& read_path,
                                      Instant now) {
  if (const auto* whole = std::get_if<WholeFrame>(&record)) {
    received_ += whole->bytes.size();
    return take_frame(whole->bytes);
  }
  const auto* receipt = std::get_if<Receipt>(&record);
  if (receipt != nullptr && announced_ && queue_.peer() == FrameQueue::Peer::Unknown)
    queue_.set_peer(FrameQueue::Peer::TakesPieces);
  if (queue_.peer() != FrameQueue::Peer::TakesPieces)
    return malformed("a record of a protocol that was not agreed on");
  if (const auto* piece = std::get_if<FramePiece>(&record)) return take_piece(*piece);
  if (receipt == nullptr) {
    queue_.on_offer(std::get<ResumeOffer>(record));
    return std::nullopt;
  }
  const ReadPath with_transfers = [&] {
    PathReading path = read_path();
    path.transfers = context_->transfers;
    return path;
  };
  if (!queue_.window().on_receipt(receipt->received, with_transfers, now))
    return malformed("a receipt for what was not sent");
  moved_ = moved_ || is_sending();
  return std::nullopt;
}

FramedStream::Step FramedStream::take_piece(const FramePiece& piece) {
  if (piece.total > (greeted_ ? rpc::kFrameBytesMax : kFirstFrameBytesMax)) {
    return tl::unexpected(
        BrokenStream{"oversized", "a frame of " + std::to_string(piece.total) + " bytes"});
  }
  received_ += piece.bytes.size();
  const auto taken = assembler_.take(piece, peer_, context_->unfinished);
  if (!taken) return malformed("a piece does not follow the one before it");
  if (taken->offer) append_record(answers_, *taken->offer);
  return taken->frame.empty() ? Step(std::nullopt) : take_frame(taken->frame);
}

FramedStream::Step FramedStream::take_frame(std::string_view bytes) {
  Result<rpc::Frame> frame = context_->decode(bytes);
  if (!frame) return malformed(frame.error().text);
  auto* hello = get_if<rpc::Hello>(&*frame);
  const bool has_pieces = hello != nullptr && hello->protocol_max >= kPiecesProtocol;
  if (has_pieces && hello->protocol_max == kPiecesProtocol) hello->protocol_max = rpc::kProtocolMax;
  greeted_ = true;
  if (queue_.peer() == FrameQueue::Peer::Unknown) {
    queue_.set_peer(has_pieces ? FrameQueue::Peer::TakesPieces : FrameQueue::Peer::TakesWhole);
    if (has_pieces) append_record(answers_, Receipt{0});
  }
  return std::optional(std::move(*frame));
}

// A transfer that ends within the first interval is not reported.
bool FramedStream::take_progress(Instant now) {
  const bool moved = std::exchange(moved_, false);
  if (!moved && !is_sending() && memory() == 0) progress_due_ = kNever;
  if (!moved || (progress_due_ != kNever && now < progress_due_)) return false;
  return std::exchange(progress_due_, now + kProgressEvery) != kNever;
}

bool FramedStream::expects_receipts() const {
  return queue_.peer() != FrameQueue::Peer::TakesWhole &&
         queue_.window().in_flight() >= kReceiptEveryBytes;
}

void FramedStream::close(Instant now) {
  queue_.close();
  assembler_.give_up(peer_, context_->unfinished, now);
}

}  // namespace muster::agent
