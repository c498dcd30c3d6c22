#include "alerting/gotemplate/escaping.h"

#include <algorithm>

#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/unicode.h"
#include "base/problem.h"

namespace muster::alerting::gotemplate {
namespace {

std::string hex_of_byte(char c, std::size_t digits, bool upper) {
  return digits_of(static_cast<unsigned char>(c), 16, digits, upper);
}

bool is_unreserved(char c) { return is_alphanumeric(c) || is_one_of(c, "-._~"); }

// Replaces each character that is in `special` with a character reference.
std::string with_references(std::string_view text, std::string_view special,
                            std::string_view zero_byte) {
  std::string out;
  for (const char c : text) {
    if (c == '\0') {
      out += zero_byte;
    } else if (!is_one_of(c, special)) {
      out += c;
    } else if (is_one_of(c, "&<>")) {
      out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : "&gt;";
    } else {
      out += "&#" + std::to_string(c) + ";";
    }
  }
  return out;
}

}  // namespace

std::string escape_html(std::string_view text) { return with_references(text, "&<>\"'", "\ufffd"); }

std::string escape_javascript(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Rune rune = take_rune(text);
    if (is_one_of(rune.bytes[0], "\\'\"")) {
      out += {'\\', rune.bytes[0]};
    } else if (is_one_of(rune.bytes[0], "<>&=") ||
               (!is_printable(rune.point) && rune.point != 0x7f)) {
      out += "\\u" + digits_of(rune.point, 16, 4, true);
    } else {
      out += rune.bytes;
    }
  }
  return out;
}

std::string escape_query(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (is_unreserved(c) || c == ' ') {
      out += c == ' ' ? '+' : c;
    } else {
      out += "%" + hex_of_byte(c, 2, true);
    }
  }
  return out;
}

std::string escape_markup(std::string_view text, bool keeps_entities, bool unquoted) {
  if (unquoted && text.empty())
    return std::string(kUnsafeValue);  // otherwise the next attribute would become the value
  const std::string_view special = unquoted ? "&<>\"'+=` \t\n\v\f\r" : "&<>\"'+";
  return with_references(text, special.substr(keeps_entities ? 1 : 0),
                         unquoted ? "&#xfffd;" : "\ufffd");
}

std::string escape_url(std::string_view text, bool whole) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_escape =
        c == '%' && is_hex_digit(char_at(text, at + 1)) && is_hex_digit(char_at(text, at + 2));
    if (is_unreserved(c) || (whole && (is_escape || is_one_of(c, "!#$&*+,/:;=?@[]")))) {
      out += c;
    } else {
      out += "%" + hex_of_byte(c, 2, false);
    }
  }
  return out;
}

std::string escape_css_string(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\\') {
      out += "\\\\";
    } else if (c == '\0' || is_one_of(c, "\t\n\f\r\"&'()+/:;<>{}")) {
      out += "\\" + hex_of_byte(c, 1, false);
      const char next = char_at(text, at + 1);
      if (at + 1 == text.size() || is_hex_digit(next) || is_one_of(next, " \t\n\f\r")) out += ' ';
    } else {
      out += c;
    }
  }
  return out;
}

bool has_safe_scheme(std::string_view url) {
  const std::size_t end = url.find_first_of(":/");
  if (char_at(url, end) != ':') return true;
  const std::string scheme = lower_case(std::string(url.substr(0, end)));
  return scheme == "http" || scheme == "https" || scheme == "mailto";
}

bool is_safe_css_value(std::string_view text) {
  const auto is_special = [](char c) { return c == '\0' || is_one_of(c, "\"'()/;<>@[\\]`{}"); };
  if (std::any_of(text.begin(), text.end(), is_special) ||
      text.find("--") != std::string_view::npos)
    return false;
  std::string letters = lower_case(std::string(text));
  std::erase_if(letters, [](char c) { return !is_alphanumeric(c); });
  return letters.find("expression") == std::string::npos &&
         letters.find("mozbinding") == std::string::npos;
}

}  // namespace muster::alerting::gotemplate
