// The records of a stream between two agents, as bytes.
//
// A core. Each begins with its length in four bytes (frame_head.h). Without the highest bit, a
// whole frame follows: that is all that protocol 1 has. With it, a byte names one of the other
// kinds, and their numbers follow in big-endian order.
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
  std::uint32_t total = 0;  // of the frame
  std::uint32_t offset = 0;
  std::string_view bytes;
};
struct Receipt {
  std::uint64_t received = 0;  // bytes of frames and pieces, since the stream began
};
// The receiver has kept the beginning of a frame of that size from an earlier stream.
struct ResumeOffer {
  Lane lane = Lane::State;
  std::uint32_t frame = 0;  // counts the frames of this lane that came in pieces, from 1
  std::uint32_t length = 0;
  std::uint64_t checksum = 0;  // fnv1a64() of those bytes
};
using StreamRecord = std::variant<WholeFrame, FramePiece, Receipt, ResumeOffer>;

void append_record(std::string& out, const StreamRecord& record);

struct BrokenStream {
  std::string reason;  // a label of metrics: "malformed", "oversized", "tls_unexpected"
  std::string why;     // for people
};

class RecordReader {
 public:
  // `bytes` must stay valid until next() has returned nothing.
  void feed(std::string_view bytes);
  // Nothing: more must come. A record is valid until the next call.
  [[nodiscard]] tl::expected<std::optional<StreamRecord>, BrokenStream> next(
      std::size_t frame_bytes_max);
  [[nodiscard]] std::size_t memory() const { return buffer_.empty() ? 0 : buffer_.capacity(); }

 private:
  void keep_rest();

  std::string buffer_;     // the beginning of a record
  std::string_view rest_;  // of what was fed, or of the buffer if that is not empty
};

}  // namespace muster::agent
