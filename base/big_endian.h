// Encodes and decodes unsigned numbers in big-endian byte order.
//
// Pure functions.
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster {

template <std::unsigned_integral Number>
void append_big_endian(std::string& out, Number number) {
  for (std::size_t left = sizeof number; left > 0; --left)
    out.push_back(static_cast<char>((number >> (8 * (left - 1))) & 0xffU));
}

// Reads a number and removes it from the front of `bytes`. Pre: `bytes` is long enough.
template <std::unsigned_integral Number>
Number take_big_endian(std::string_view& bytes) {
  CHECK(bytes.size() >= sizeof(Number));
  Number number = 0;
  for (const char byte : bytes.substr(0, sizeof(Number)))
    number = static_cast<Number>((number << 8) | static_cast<unsigned char>(byte));
  bytes.remove_prefix(sizeof(Number));
  return number;
}

}  // namespace muster
