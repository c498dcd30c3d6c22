#include "cli/text_escape.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>

#include "base/problem.h"

namespace muster::agent {
namespace {

// Returns the length of a UTF-8 sequence from its first byte, or 1 for a continuation byte.
std::size_t length_from_first_byte(char first) {
  const auto byte = static_cast<unsigned char>(first);
  if (byte >= 0xf0) return 4;
  if (byte >= 0xe0) return 3;
  return byte >= 0xc0 ? 2 : 1;
}

// Pre: one well-formed sequence.
std::uint32_t code_point(std::string_view sequence) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(sequence[i]); };
  if (sequence.size() == 1) return byte(0);
  std::uint32_t point = byte(0) & (0x7fU >> sequence.size());
  for (std::size_t i = 1; i < sequence.size(); ++i) point = (point << 6) | (byte(i) & 0x3fU);
  return point;
}

bool needs_escape(std::uint32_t point) {
  const auto in = [&](std::uint32_t low, std::uint32_t high) {
    return point >= low && point <= high;
  };
  return point < 0x20 || in(0x7f, 0x9f) || point == 0x61c || in(0x200e, 0x200f) ||
         in(0x2028, 0x202e) || in(0x2066, 0x2069);
}

std::string escape(std::uint32_t point) {
  if (point == '\n') return "\\n";
  if (point == '\r') return "\\r";
  if (point == '\t') return "\\t";
  char text[8];
  std::snprintf(text, sizeof text, point < 0x80 ? "\\x%02x" : "\\u%04x", point);
  return text;
}

}  // namespace

std::string escaped(std::string_view untrusted, Lines lines) {
  std::string text;
  text.reserve(untrusted.size());
  while (!untrusted.empty()) {
    const std::string_view one = untrusted.substr(0, length_from_first_byte(untrusted.front()));
    if (!valid_utf8(one)) {
      char byte[8];
      std::snprintf(byte, sizeof byte, "\\x%02x", static_cast<unsigned char>(untrusted.front()));
      text += byte;
      untrusted.remove_prefix(1);
      continue;
    }
    const std::uint32_t point = code_point(one);
    const bool stays = lines == Lines::Whole && (point == '\n' || point == '\t');
    if (needs_escape(point) && !stays) {
      text += escape(point);
    } else {
      text += one;
    }
    untrusted.remove_prefix(one.size());
  }
  return text;
}

std::size_t unfinished_bytes(std::string_view utf8) {
  for (std::size_t back = 1; back <= std::min<std::size_t>(3, utf8.size()); ++back) {
    const char byte = utf8[utf8.size() - back];
    if ((static_cast<unsigned char>(byte) & 0xc0) == 0x80) continue;  // a continuation byte
    return length_from_first_byte(byte) > back ? back : 0;
  }
  return 0;
}

}  // namespace muster::agent
