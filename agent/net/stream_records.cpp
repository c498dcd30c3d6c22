#include "agent/net/stream_records.h"

#include "agent/net/frame_head.h"
#include "base/big_endian.h"
#include "base/overloaded.h"

namespace muster::agent {
namespace {

constexpr std::size_t kNotAFrame = std::size_t{1} << 31;
constexpr std::size_t kPieceHeadBytes = 10;
constexpr std::size_t kReceiptBytes = 9;
constexpr std::size_t kOfferBytes = 18;
// capacity kept after a large frame
constexpr std::size_t kBufferKeptBytes = std::size_t{64} << 10;
constexpr std::uint8_t kPieceRecord = 1;
constexpr std::uint8_t kReceiptRecord = 2;
constexpr std::uint8_t kOfferRecord = 3;

void begin_record(std::string& out, std::uint8_t kind, std::size_t bytes) {
  append_big_endian(out, static_cast<std::uint32_t>(kNotAFrame | bytes));
  out.push_back(static_cast<char>(kind));
}

// Pre: `body` is not empty.
std::optional<StreamRecord> parse_record(std::string_view body) {
  const auto kind = take_big_endian<std::uint8_t>(body);
  if (kind == kReceiptRecord && body.size() + 1 == kReceiptBytes)
    return Receipt{take_big_endian<std::uint64_t>(body)};
  const bool is_piece = kind == kPieceRecord && body.size() + 1 > kPieceHeadBytes;
  if (!is_piece && (kind != kOfferRecord || body.size() + 1 != kOfferBytes)) return std::nullopt;
  const auto lane = take_big_endian<std::uint8_t>(body);
  if (lane >= kLanes) return std::nullopt;
  const auto first = take_big_endian<std::uint32_t>(body);
  const auto second = take_big_endian<std::uint32_t>(body);
  if (is_piece) return FramePiece{Lane{lane}, first, second, body};
  return ResumeOffer{Lane{lane}, first, second, take_big_endian<std::uint64_t>(body)};
}

BrokenStream bad_length(std::size_t length) {
  // The first bytes of a TLS connection: a handshake record of version 3.x.
  if (length >> 16 == 0x1603) {
    return {"tls_unexpected",
            "it speaks TLS, and this agent has no identity: `muster join` gives it one"};
  }
  return {"oversized", "a frame of " + std::to_string(length) + " bytes"};
}

}  // namespace

void append_record(std::string& out, const StreamRecord& record) {
  std::visit(Overloaded{
                 [&](const WholeFrame& frame) {
                   append_frame_head(out, frame.bytes.size());
                   out += frame.bytes;
                 },
                 [&](const FramePiece& piece) {
                   begin_record(out, kPieceRecord, kPieceHeadBytes + piece.bytes.size());
                   out.push_back(static_cast<char>(piece.lane));
                   append_big_endian(out, piece.total);
                   append_big_endian(out, piece.offset);
                   out += piece.bytes;
                 },
                 [&](const Receipt& receipt) {
                   begin_record(out, kReceiptRecord, kReceiptBytes);
                   append_big_endian(out, receipt.received);
                 },
                 [&](const ResumeOffer& offer) {
                   begin_record(out, kOfferRecord, kOfferBytes);
                   out.push_back(static_cast<char>(offer.lane));
                   append_big_endian(out, offer.frame);
                   append_big_endian(out, offer.length);
                   append_big_endian(out, offer.checksum);
                 },
             },
             record);
}

// The bytes are usually whole records, and then nothing is copied.
void RecordReader::feed(std::string_view bytes) {
  rest_ = buffer_.empty() ? bytes : std::string_view(buffer_.append(bytes));
}

void RecordReader::keep_rest() {
  if (buffer_.empty()) {
    buffer_ = rest_;
  } else {
    buffer_.erase(0, buffer_.size() - rest_.size());
  }
  rest_ = {};
  const bool is_oversized =
      buffer_.capacity() > kBufferKeptBytes && buffer_.size() < buffer_.capacity() / 4;
  if (buffer_.empty() || is_oversized) buffer_.shrink_to_fit();
}

tl::expected<std::optional<StreamRecord>, BrokenStream> RecordReader::next(
    std::size_t frame_bytes_max) {
  if (rest_.size() >= kHeadBytes) {
    const std::size_t length = length_at(rest_);
    const bool is_frame = length < kNotAFrame;
    const std::size_t size = length % kNotAFrame;
    if (size == 0 || size > (is_frame ? frame_bytes_max : kPieceHeadBytes + kPieceBytesMax))
      return tl::unexpected(bad_length(length));
    if (rest_.size() >= kHeadBytes + size) {
      const std::string_view body = rest_.substr(kHeadBytes, size);
      rest_.remove_prefix(kHeadBytes + size);
      if (is_frame) return StreamRecord(WholeFrame{body});
      if (auto record = parse_record(body)) return record;
      return tl::unexpected(BrokenStream{"malformed", "a record of an unknown kind or size"});
    }
  }
  keep_rest();
  return std::nullopt;
}

}  // namespace muster::agent
