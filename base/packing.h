// Packs numbers and strings into a compact byte format, and unpacks them.
//
// Pure. For values that stay in memory for a long time and are rarely read. The bytes never leave
// the process, so the format has no version, and reading more than was written is a bug.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"

namespace muster {

class Packer {
 public:
  void byte(std::uint64_t value) { bytes_ += static_cast<char>(value); }
  void number(std::uint64_t value) {  // seven bits in each byte
    for (; value >= 0x80; value >>= 7) byte(value | 0x80);
    byte(value);
  }
  void text(std::string_view value) {
    number(value.size());
    bytes_ += value;
  }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

class Unpacker {
 public:
  explicit Unpacker(std::string_view bytes) : rest_(bytes) {}

  std::string_view take(std::size_t bytes) {
    CHECK(bytes <= rest_.size());
    return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
  }
  std::uint64_t number() {
    std::uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
      const auto byte = static_cast<unsigned char>(take(1).front());
      value |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return value;
    }
  }
  std::string_view text() { return take(number()); }
  [[nodiscard]] std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
};

}  // namespace muster
