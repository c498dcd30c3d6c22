#include "alerting/gotemplate/scalar_format.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/unicode.h"

namespace muster::alerting::gotemplate {
namespace {

bool has_verb(const Directive& directive, std::string_view verbs) {
  return directive.verb < 0x80 && is_one_of(static_cast<char>(directive.verb), verbs);
}

std::string sign_text(bool negative, const Directive& directive) {
  return negative ? "-" : directive.plus ? "+" : directive.space ? " " : "";
}

std::string padded_with_spaces(std::string text, Directive directive) {
  directive.zero = false;
  return padded(std::move(text), directive);
}

std::string go_literal(std::string_view text, char quote, bool ascii_only) {
  constexpr std::string_view kControls = "\a\b\f\n\r\t\v";
  std::string out(1, quote);
  while (!text.empty()) {
    const Rune rune = take_rune(text);
    const char first = rune.bytes[0];
    if (first == quote || first == '\\') {
      out += {'\\', first};
    } else if (rune.is_valid() && is_printable(rune.point) && (rune.point < 0x80 || !ascii_only)) {
      out += rune.bytes;
    } else if (is_one_of(first, kControls)) {
      out += {'\\', "abfnrtv"[kControls.find(first)]};
    } else if (rune.bytes.size() == 1) {
      out += "\\x" + digits_of(static_cast<unsigned char>(first), 16, 2);
    } else {
      const bool is_long = rune.point > 0xffff;
      out += (is_long ? "\\U" : "\\u") + digits_of(rune.point, 16, is_long ? 8 : 4);
    }
  }
  return out + quote;
}

bool fits_raw_literal(std::string_view text) {
  while (!text.empty()) {
    const Rune rune = take_rune(text);
    const char32_t point = rune.point;
    if (!rune.is_valid() || (point < ' ' && point != '\t') || point == '`' || point == 0x7f ||
        point == 0xfeff)
      return false;
  }
  return true;
}

std::string hex_bytes(std::string_view bytes, const Directive& directive) {
  const bool upper = directive.verb == 'X';
  std::string out;
  for (const char c : bytes) {
    const bool first = out.empty();
    if (directive.space && !first) out += ' ';
    if (directive.sharp && (first || directive.space)) out += upper ? "0X" : "0x";
    out += digits_of(static_cast<unsigned char>(c), 16, 2, upper);
  }
  return out;
}

// Implements %c, %q and %U.
std::string character_text(std::int64_t number, const Directive& directive) {
  const char32_t point = is_code_point(number) ? static_cast<char32_t>(number) : kReplacementRune;
  std::string text;
  append_rune(text, point);
  if (directive.verb == 'c') return padded(text, directive);
  if (directive.verb == 'q') return padded(go_literal(text, '\'', directive.plus), directive);
  const std::size_t digits = std::max<std::size_t>(4, directive.precision.value_or(0));
  std::string code = "U+" + digits_of(static_cast<std::uint64_t>(number), 16, digits, true);
  if (directive.sharp && is_code_point(number) && is_printable(point)) code += " '" + text + "'";
  return padded_with_spaces(code, directive);
}

// Without `precision`, uses the fewest digits that identify the number uniquely.
std::string float_digits(double size, std::chars_format format,
                         std::optional<std::size_t> precision) {
  constexpr std::size_t kDigitsMax = 400;  // before the point, or of the shortest form
  std::string text(kDigitsMax + precision.value_or(0), '\0');
  char* const end = text.data() + text.size();
  const auto written =
      precision ? std::to_chars(text.data(), end, size, format, static_cast<int>(*precision))
                : std::to_chars(text.data(), end, size, format);
  text.resize(static_cast<std::size_t>(written.ptr - text.data()));
  return text;
}

// Implements the flag #: ensures a decimal point, and at least `digits` significant digits.
void fill_digits(std::string& text, std::size_t digits, char exponent_letter) {
  const std::size_t end = std::min(text.find(exponent_letter), text.size());
  const std::string_view mantissa = std::string_view(text).substr(0, end);
  const std::size_t first = std::min(mantissa.find_first_not_of("0."), end);
  std::size_t present = end - first - (mantissa.find('.', first) < end ? 1 : 0);
  if (mantissa == "0") present = 1;
  const std::string point = is_one_of('.', mantissa) ? "" : ".";
  text.insert(end, point + std::string(digits - std::min(digits, present), '0'));
}

// Implements %b.
std::string binary_float_text(double size) {
  int exponent = 0;
  std::frexp(size, &exponent);
  exponent = size == 0 ? -1074 : std::max(exponent - 53, -1074);
  return digits_of(static_cast<std::uint64_t>(std::ldexp(size, -exponent)), 10) +
         (exponent < 0 ? "p" : "p+") + std::to_string(exponent);
}

// Pre: `size` is finite and not negative.
std::string finite_float_text(double size, const Directive& directive) {
  using Style = std::chars_format;
  const auto precision = directive.precision;
  if (directive.verb == 'b') return binary_float_text(size);
  const bool hex = has_verb(directive, "xX");
  std::string text;
  if (hex) {
    text = "0x" + float_digits(size, Style::hex, precision);
    if (!is_digit(text[text.size() - 2])) text.insert(text.size() - 1, "0");
  } else if (has_verb(directive, "eEfF")) {
    text = float_digits(size, has_verb(directive, "eE") ? Style::scientific : Style::fixed,
                        precision.value_or(6));
  } else if (precision) {
    text = float_digits(size, Style::general, precision);
  } else {
    const bool plain = size == 0 || (size >= 1e-4 && size < 1e6);
    text = float_digits(size, plain ? Style::fixed : Style::scientific, std::nullopt);
  }
  if (directive.sharp)
    fill_digits(text, has_verb(directive, "vgGx") ? precision.value_or(6) : 0, hex ? 'p' : 'e');
  return has_verb(directive, "EGX") ? to_upper(text) : text;
}

}  // namespace

std::string padded(std::string text, const Directive& directive) {
  if (directive.width == 0) return text;
  const std::size_t missing = directive.width - std::min(directive.width, count_runes(text));
  if (directive.minus) return text.append(missing, ' ');
  return std::string(missing, directive.zero ? '0' : ' ') + text;
}

std::optional<std::string> format_integer(std::int64_t number, const Directive& directive) {
  if (has_verb(directive, "cqU")) return character_text(number, directive);
  if (!has_verb(directive, "vdboOxX")) return std::nullopt;
  if (number == 0 && directive.precision == 0U) return padded_with_spaces("", directive);
  const int base = has_verb(directive, "vd")   ? 10
                   : has_verb(directive, "xX") ? 16
                   : directive.verb == 'b'     ? 2
                                               : 8;
  std::string text = sign_text(number < 0, directive);
  const std::size_t filled =
      directive.zero && directive.width > 0 ? directive.width - text.size() : 0;
  const auto bits = static_cast<std::uint64_t>(number);
  const std::string digits = digits_of(
      number < 0 ? 0 - bits : bits, base,
      std::max<std::size_t>(1, directive.precision.value_or(filled)), directive.verb == 'X');
  if (directive.verb == 'O') text += "0o";
  if (directive.sharp && has_verb(directive, "bxX"))
    text += {'0', static_cast<char>(directive.verb)};
  if (directive.sharp && base == 8 && digits[0] != '0') text += '0';
  return padded_with_spaces(text + digits, directive);
}

std::optional<std::string> format_float(double number, const Directive& directive) {
  if (!has_verb(directive, "vbeEfFgGxX")) return std::nullopt;
  if (std::isnan(number)) return padded_with_spaces(sign_text(false, directive) + "NaN", directive);
  const std::string sign = sign_text(std::signbit(number), directive);
  if (std::isinf(number)) return padded_with_spaces((sign.empty() ? "+" : sign) + "Inf", directive);
  const std::string digits = finite_float_text(std::abs(number), directive);
  if (!directive.zero || directive.width == 0) return padded(sign + digits, directive);
  Directive after_sign = directive;
  after_sign.width -= sign.size();
  return sign + padded(digits, after_sign);
}

std::optional<std::string> format_string(std::string_view text, const Directive& directive) {
  const std::size_t most = directive.precision.value_or(text.size());
  if (has_verb(directive, "xX"))
    return padded(hex_bytes(text.substr(0, most), directive), directive);
  if (!has_verb(directive, "vsq")) return std::nullopt;
  if (most < text.size()) {
    std::string_view rest = text;
    for (std::size_t count = 0; count < most && !rest.empty(); ++count) take_rune(rest);
    text.remove_suffix(rest.size());
  }
  if (directive.verb != 'q' && !directive.go_syntax) return padded(std::string(text), directive);
  if (directive.sharp && fits_raw_literal(text))
    return padded("`" + std::string(text) + "`", directive);
  return padded(go_literal(text, '"', directive.plus), directive);
}

}  // namespace muster::alerting::gotemplate
