// Helpers to classify ASCII characters, scan strings, and decode and encode UTF-8.
//
// Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace muster::alerting::gotemplate {

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
constexpr bool is_alphanumeric(char c) { return is_letter(c) || is_digit(c); }
constexpr bool is_hex_digit(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}
constexpr bool is_one_of(char c, std::string_view set) {
  return set.find(c) != std::string_view::npos;
}
// Returns a zero byte if `at` is past the end.
constexpr char char_at(std::string_view text, std::size_t at) {
  return at < text.size() ? text[at] : '\0';
}

// Removes `prefix` from `text` if `text` starts with it, and returns whether it did.
bool take_prefix(std::string_view& text, std::string_view prefix);

// Removes the leading characters that `fits` accepts from `text`, and returns them.
template <class Predicate>
std::string_view take_while(std::string_view& text, const Predicate& fits) {
  std::size_t count = 0;
  while (count < text.size() && fits(text[count])) ++count;
  const std::string_view taken = text.substr(0, count);
  text.remove_prefix(count);
  return taken;
}

// Formats `number` with at least `digits` digits, in lower case unless `upper`.
[[nodiscard]] std::string digits_of(std::uint64_t number, int base, std::size_t digits = 1,
                                    bool upper = false);

inline constexpr char32_t kReplacementRune = 0xfffd;

struct Rune {
  char32_t point;          // kReplacementRune for a byte that is not UTF-8
  std::string_view bytes;  // the original bytes in the text
  [[nodiscard]] bool is_valid() const { return point != kReplacementRune || bytes.size() > 1; }
};
Rune take_rune(std::string_view& text);  // removes one character; Pre: not empty
[[nodiscard]] std::size_t count_runes(std::string_view text);
[[nodiscard]] bool is_code_point(std::int64_t number);  // false for a surrogate
void append_rune(std::string& out, char32_t point);     // Pre: is_code_point(point)

}  // namespace muster::alerting::gotemplate
