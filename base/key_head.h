// How are two keys told apart without reading them?
//
// Core. A tree that keeps the head of each key beside its pointer is searched within its own nodes,
// where the keys would each be a miss of the processor's cache ("poor man's normalized keys":
// Graefe and Larson 2001).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace muster {

// Its first 8 bytes as a number. Of two texts with other heads the one with the smaller is less.
[[nodiscard]] inline std::uint64_t head_of(std::string_view text) {
  std::uint64_t head = 0;
  for (std::size_t i = 0; i < sizeof head; ++i) {
    head = head << 8 | (i < text.size() ? static_cast<unsigned char>(text[i]) : 0U);
  }
  return head;
}

}  // namespace muster
