// Assigns frames to lanes, which decide which frames of a stream may overtake others.
//
// Pure functions. Frames of one lane stay in order. Control frames overtake any frame that is large
// or waits for the send window. Other frames overtake a large frame of a later lane if that frame
// is slow.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/model/rpc.h"

namespace muster::agent {

enum class Lane : std::uint8_t {
  Control,   // heartbeats, lease renewals, votes, witnesses: never held back
  State,     // assignments, reports, log entries, small requests
  Services,  // the list of services and nodes
  Config,    // config sets, secrets and keys for the files of instances
  Requests,  // large forwarded writes and answers
};
inline constexpr std::size_t kLanes = 5;

// A larger frame is sent in pieces of at most this size.
inline constexpr std::size_t kPieceBytesMax = 16'000;

[[nodiscard]] Lane lane_of(const rpc::Frame& frame, std::size_t encoded_bytes);

}  // namespace muster::agent
