#include "alerting/gotemplate/characters.h"

#include <algorithm>

#include "base/problem.h"

namespace muster::alerting::gotemplate {

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::string digits_of(std::uint64_t number, int base, std::size_t digits, bool upper) {
  const std::string_view signs = upper ? "0123456789ABCDEF" : "0123456789abcdef";
  const auto radix = static_cast<std::uint64_t>(base);
  std::string text;
  for (; number > 0; number /= radix) text += signs[number % radix];
  if (text.size() < digits) text.resize(digits, '0');
  std::reverse(text.begin(), text.end());
  return text;
}

Rune take_rune(std::string_view& text) {
  const auto first = static_cast<unsigned char>(text[0]);
  const std::size_t length = first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  Rune rune{first, text.substr(0, length)};
  if (first >= 0x80 && !valid_utf8(rune.bytes)) {
    rune = {kReplacementRune, text.substr(0, 1)};
  } else if (length > 1) {
    rune.point &= 0x7fU >> length;
    for (const char c : rune.bytes.substr(1))
      rune.point = rune.point << 6 | (static_cast<unsigned char>(c) & 0x3fU);
  }
  text.remove_prefix(rune.bytes.size());
  return rune;
}

std::size_t count_runes(std::string_view text) {
  std::size_t count = 0;
  for (; !text.empty(); take_rune(text)) ++count;
  return count;
}

bool is_code_point(std::int64_t number) {
  return number >= 0 && number <= 0x10ffff && (number < 0xd800 || number > 0xdfff);
}

void append_rune(std::string& out, char32_t point) {
  if (point < 0x80) {
    out += static_cast<char>(point);
    return;
  }
  int following = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  out += static_cast<char>(0xff80U >> following | point >> 6 * following);
  while (following-- > 0) out += static_cast<char>(0x80U | (point >> 6 * following & 0x3fU));
}

}  // namespace muster::alerting::gotemplate
