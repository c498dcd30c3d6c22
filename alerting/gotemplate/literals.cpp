#include "alerting/gotemplate/literals.h"

#include <charconv>
#include <cstdint>
#include <limits>

#include "alerting/gotemplate/characters.h"
#include "base/text.h"

namespace muster::alerting::gotemplate {
namespace {

// Removes a leading sign from `text`. Returns whether it was a minus.
bool take_minus(std::string_view& text) {
  return !take_prefix(text, "+") && take_prefix(text, "-");
}

bool has_hex_prefix(std::string_view text) {
  take_minus(text);
  return starts_with_ignoring_case(text, "0x");
}

std::optional<std::uint64_t> parse_digits(std::string_view digits, int base) {
  std::uint64_t number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, number, base);
  return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}

std::optional<Value> parse_integer(std::string_view text) {
  const bool negative = take_minus(text);
  int base = text.starts_with('0') ? 8 : 10;
  if (base == 8 && is_one_of(char_at(text, 1), "xXoObB")) {
    base = is_one_of(text[1], "xX") ? 16 : is_one_of(text[1], "bB") ? 2 : 8;
    text.remove_prefix(2);
  }
  const auto size = parse_digits(text, base);
  const std::uint64_t most =
      std::uint64_t{std::numeric_limits<std::int64_t>::max()} + (negative ? 1 : 0);
  if (!size || *size > most) return std::nullopt;
  return Value::of_integer(static_cast<std::int64_t>(negative ? 0 - *size : *size));
}

// Underscores are allowed only between digits, and after a base prefix.
std::optional<std::string> without_underscores(std::string_view text) {
  const auto fits = has_hex_prefix(text) ? is_hex_digit : is_digit;
  std::string plain;
  for (const char c : text) {
    if (c != '_') plain += c;
  }
  for (std::size_t at = text.find('_'); at < text.size(); at = text.find('_', at + 1)) {
    if (at == 0 || !fits(char_at(text, at + 1))) return std::nullopt;
    if (!fits(text[at - 1]) && !is_one_of(text[at - 1], "xXoObB")) return std::nullopt;
  }
  return plain;
}

std::optional<double> parse_float_literal(std::string_view text) {
  std::string_view digits = text;
  take_minus(digits);
  const char first = char_at(digits, 0);
  return is_digit(first) || first == '.' ? parse_float(text) : std::nullopt;
}

// `text` does not include the final i.
std::optional<Value> parse_complex(std::string_view text) {
  std::size_t split = text.find_last_of("+-");
  if (split != std::string_view::npos && split > 0 && is_one_of(text[split - 1], "eEpP"))
    split = text.find_last_of("+-", split - 1);
  if (split == std::string_view::npos) split = 0;
  const auto real = split == 0 ? 0.0 : parse_float_literal(text.substr(0, split));
  const auto imaginary = parse_float_literal(text.substr(split));
  if (!real || !imaginary) return std::nullopt;
  return Value::of_complex(*real, *imaginary);
}

struct Unescaped {
  char32_t point;
  bool is_byte;  // \xff is one byte, and \u00ff two
};

// Removes one character or escape sequence from `text`. Pre: `text` is not empty.
std::optional<Unescaped> take_unescaped(std::string_view& text, char quote) {
  if (!take_prefix(text, "\\")) return Unescaped{take_rune(text).point, false};
  const char letter = char_at(text, 0);
  constexpr std::string_view kLetters = "abfnrtv\\";
  constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v\\";
  if (letter == quote || is_one_of(letter, kLetters)) {
    text.remove_prefix(1);
    return Unescaped{
        static_cast<char32_t>(letter == quote ? quote : kMeanings[kLetters.find(letter)]), false};
  }
  const bool octal = is_digit(letter);
  if (!octal && !is_one_of(letter, "xuU")) return std::nullopt;
  if (!octal) text.remove_prefix(1);
  const std::size_t digits = octal ? 3 : letter == 'x' ? 2 : letter == 'u' ? 4 : 8;
  if (text.size() < digits) return std::nullopt;
  const auto number = parse_digits(text.substr(0, digits), octal ? 8 : 16);
  text.remove_prefix(digits);
  if (!number || (octal && *number > 0xff) || !is_code_point(static_cast<std::int64_t>(*number)))
    return std::nullopt;
  return Unescaped{static_cast<char32_t>(*number), digits < 4};
}

}  // namespace

std::optional<double> parse_float(std::string_view text) {
  const bool hex = has_hex_prefix(text);
  const bool negative = take_minus(text);
  if (hex) text.remove_prefix(2);
  if (text.starts_with('-') || (hex && text.find_first_of("pP") == std::string_view::npos))
    return std::nullopt;
  double number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(
      text.data(), end, number, hex ? std::chars_format::hex : std::chars_format::general);
  if (error != std::errc() || stop != end) return std::nullopt;
  return negative ? -number : number;
}

std::optional<Value> parse_number(std::string_view text) {
  const auto plain = without_underscores(text);
  if (!plain) return std::nullopt;
  if (plain->ends_with('i'))
    return parse_complex(std::string_view(*plain).substr(0, plain->size() - 1));
  if (plain->find_first_of(has_hex_prefix(text) ? ".pP" : ".eE") == std::string::npos)
    return parse_integer(*plain);
  const auto real = parse_float_literal(*plain);
  return real ? std::optional(Value::of_float(*real)) : std::nullopt;
}

std::optional<Value> parse_character(std::string_view text) {
  text = text.substr(1, text.size() - 2);
  const auto one = text.empty() ? std::nullopt : take_unescaped(text, '\'');
  return one && text.empty() ? std::optional(Value::of_integer(one->point)) : std::nullopt;
}

std::optional<std::string> parse_string(std::string_view text) {
  const bool raw = text[0] == '`';
  text = text.substr(1, text.size() - 2);
  std::string out;
  if (raw) {
    out = text;
    std::erase(out, '\r');
    return out;
  }
  while (!text.empty()) {
    const auto one = take_unescaped(text, '"');
    if (!one) return std::nullopt;
    if (one->is_byte) {
      out += static_cast<char>(one->point);
    } else {
      append_rune(out, one->point);
    }
  }
  return out;
}

}  // namespace muster::alerting::gotemplate
