// Computes a key's head: a number that orders most keys without reading the keys themselves.
//
// Core. A tree that stores each key's head beside the key's pointer can be searched within its own
// nodes. Reading the keys would cost one CPU cache miss each ("poor man's normalized keys": Graefe
// and Larson 2001).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace muster {

// The first 8 bytes as a number. If two texts have different heads, the text with the smaller head
// sorts first.
[[nodiscard]] inline std::uint64_t head_of(std::string_view text) {
  std::uint64_t head = 0;
  for (std::size_t i = 0; i < sizeof head; ++i) {
    head = head << 8 | (i < text.size() ? static_cast<unsigned char>(text[i]) : 0U);
  }
  return head;
}

}  // namespace muster
