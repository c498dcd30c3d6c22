// The wire format of the records in a stream between two agents.
//
// A core. Each record starts with a four-byte length (frame_head.h). If the highest bit is clear, a
// whole frame follows, which is the only kind of record in protocol 1. If the bit is set, one byte
// gives the kind of record, and its fields follow in big-endian order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "agent/net/frame_lanes.h"

namespace muster::agent {

struct WholeFrame {
  std::string_view bytes;
};
struct FramePiece {
  Lane lane = Lane::State;
  std::uint32_t total = 0;  // the size of the whole frame
  std::uint32_t offset = 0;
  std::string_view bytes;
};
struct Receipt {
  std::uint64_t received = 0;  // bytes of frames and pieces, since the stream began
};
// Reports that the receiver still has the first `length` bytes of a frame from an earlier stream.
struct ResumeOffer {
  Lane lane = Lane::State;
  std::uint32_t frame = 0;  // the frame's number among this lane's frames in pieces, from 1
  std::uint32_t length = 0;
  std::uint64_t checksum = 0;  // fnv1a64() of those bytes
};
using StreamRecord = std::variant<WholeFrame, FramePiece, Receipt, ResumeOffer>;

void append_record(std::string& out, const StreamRecord& record);

struct BrokenStream {
  std::string reason;  // a metric label: "malformed", "oversized", "tls_unexpected"
  std::string why;     // a readable message
};

class RecordReader {
 public:
  // `bytes` must stay valid until next() has returned nullopt.
  void feed(std::string_view bytes);
  // Returns nullopt if more bytes are needed. A record is valid until the next call.
  [[nodiscard]] tl::expected<std::optional<StreamRecord>, BrokenStream> next(
      std::size_t frame_bytes_max);
  [[nodiscard]] std::size_t memory() const { return buffer_.empty() ? 0 : buffer_.capacity(); }

 private:
  void keep_rest();

  std::string buffer_;     // an incomplete record
  std::string_view rest_;  // the unparsed part of the fed bytes, or of buffer_ if that is not empty
};

}  // namespace muster::agent
