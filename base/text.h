// Small operations on text: trimming, case, splitting, joining and hexadecimal.
//
// Pure. The functions work on bytes and ignore the locale: only A to Z and a to z have a case. A
// returned view points into the argument.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster {

inline constexpr std::string_view kWhiteSpace = " \t\r\n";

// Removes any of `characters` from the end.
[[nodiscard]] constexpr std::string_view trim_end(std::string_view text,
                                                  std::string_view characters = kWhiteSpace) {
  return text.substr(0, text.find_last_not_of(characters) + 1);  // npos + 1 is 0
}

// Removes any of `characters` from both ends.
[[nodiscard]] constexpr std::string_view trim(std::string_view text,
                                              std::string_view characters = kWhiteSpace) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
  return trim_end(text, characters);
}

[[nodiscard]] constexpr char ascii_lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

[[nodiscard]] constexpr char ascii_upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

[[nodiscard]] inline std::string lower_case(std::string text) {
  for (char& c : text) c = ascii_lower(c);
  return text;
}

[[nodiscard]] inline std::string upper_case(std::string text) {
  for (char& c : text) c = ascii_upper(c);
  return text;
}

[[nodiscard]] constexpr bool equal_ignoring_case(std::string_view one, std::string_view other) {
  return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                    [](char a, char b) { return ascii_lower(a) == ascii_lower(b); });
}

[[nodiscard]] constexpr bool starts_with_ignoring_case(std::string_view text,
                                                       std::string_view prefix) {
  return equal_ignoring_case(text.substr(0, prefix.size()), prefix);
}

// Splits at each of the characters in `separators`. Empty parts are kept, so there is always at
// least one part.
[[nodiscard]] inline std::vector<std::string_view> split(std::string_view text,
                                                         std::string_view separators) {
  std::vector<std::string_view> parts;
  for (std::size_t at = 0; at <= text.size(); at += parts.back().size() + 1)
    parts.push_back(text.substr(at, text.find_first_of(separators, at) - at));
  return parts;
}

// Like split(), but leaves out the empty parts.
[[nodiscard]] inline std::vector<std::string_view> split_nonempty(std::string_view text,
                                                                  std::string_view separators) {
  std::vector<std::string_view> parts = split(text, separators);
  std::erase(parts, std::string_view());
  return parts;
}

// Puts `separator` between the parts, including empty ones.
template <class Texts>
[[nodiscard]] std::string join(const Texts& parts, std::string_view separator) {
  std::string text;
  std::string_view before;
  for (const auto& part : parts) text.append(std::exchange(before, separator)).append(part);
  return text;
}

// Two lower-case digits for each byte.
[[nodiscard]] inline std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kLowerHex = "0123456789abcdef";
  std::string text;
  text.reserve(2 * bytes.size());
  for (const char c : bytes) {
    const std::size_t byte = static_cast<unsigned char>(c);
    text += kLowerHex[byte / 16];
    text += kLowerHex[byte % 16];
  }
  return text;
}

[[nodiscard]] inline std::string to_hex(std::span<const unsigned char> bytes) {
  return to_hex(std::string(bytes.begin(), bytes.end()));
}

// "a; b; c; and 4 more".
[[nodiscard]] inline std::string first_of(const std::vector<std::string>& items, std::size_t most,
                                          const char* between = "; ") {
  std::string text;
  for (std::size_t i = 0; i < std::min(items.size(), most); ++i)
    text.append(i == 0 ? "" : between).append(items[i]);
  if (items.size() <= most) return text;
  return text.append(between).append("and " + std::to_string(items.size() - most) + " more");
}

}  // namespace muster
