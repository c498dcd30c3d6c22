// Where does a frame begin and end on a stream? Its length in four bytes, big-endian, goes before
// it.
//
// A core: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/big_endian.h"

namespace muster::agent {

inline constexpr std::size_t kHeadBytes = 4;

inline void append_frame_head(std::string& out, std::size_t frame_bytes) {
  append_big_endian(out, static_cast<std::uint32_t>(frame_bytes));
}

[[nodiscard]] inline std::string with_length(const std::string& body) {
  std::string framed;
  append_frame_head(framed, body.size());
  return framed += body;
}

// Of the body. Pre: bytes.size() >= kHeadBytes.
[[nodiscard]] inline std::size_t length_at(std::string_view bytes) {
  return take_big_endian<std::uint32_t>(bytes);
}

}  // namespace muster::agent
