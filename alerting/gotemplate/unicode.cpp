#include "alerting/gotemplate/unicode.h"

#include <algorithm>

#include <utf8proc.h>

#include "alerting/gotemplate/characters.h"

namespace muster::alerting::gotemplate {
namespace {

// The German sharp s has no one-letter upper case in Unicode and Go, but libutf8proc maps it to
// U+1E9E.
constexpr char32_t kSharpS = 0xdf;
// The Greek capital sigma has another lower case at the end of a word.
constexpr char32_t kSigma = 0x3a3;
constexpr char32_t kFinalSigma = 0x3c2;

utf8proc_category_t general_category(char32_t point) {
  return utf8proc_category(static_cast<utf8proc_int32_t>(point));
}

bool is_unicode_space(char32_t point) {
  const utf8proc_category_t category = general_category(point);
  return (point >= '\t' && point <= '\r') || point == 0x85 || category == UTF8PROC_CATEGORY_ZS ||
         category == UTF8PROC_CATEGORY_ZL || category == UTF8PROC_CATEGORY_ZP;
}

// Thai, Lao, Chinese and Japanese have no spaces between words, so a cased letter after them starts
// a word. libutf8proc does not know scripts.
bool is_unspaced_script(char32_t point) {
  return (point >= 0xe00 && point <= 0xeff) || (point >= 0x3005 && point <= 0x9fff) ||
         (point >= 0xf900 && point <= 0xfaff) || (point >= 0x20000 && point <= 0x323af);
}

char32_t in_case(char32_t point, bool upper) {
  if (point == kSharpS) return point;
  const auto code = static_cast<utf8proc_int32_t>(point);
  return static_cast<char32_t>(upper ? utf8proc_toupper(code) : utf8proc_tolower(code));
}

std::string text_in_case(std::string_view text, bool upper) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) append_rune(out, in_case(take_rune(text).point, upper));
  return out;
}

char32_t in_title_case(char32_t point) {
  return static_cast<char32_t>(utf8proc_totitle(static_cast<utf8proc_int32_t>(point)));
}

bool is_cased(char32_t point) {
  return in_case(point, true) != in_case(point, false) ||
         general_category(point) == UTF8PROC_CATEGORY_LL;
}

bool starts_with_cased(std::string_view text) {
  return !text.empty() && is_cased(take_rune(text).point);
}

// A format character, such as a soft hyphen, is part of its word.
bool separates_words(char32_t point) {
  return general_category(point) != UTF8PROC_CATEGORY_CF &&
         (!is_word_rune(point) || is_unspaced_script(point));
}

bool joins_words(char32_t point) {
  return std::u32string_view(U"'.:\u00b7\u2018\u2019").find(point) != std::u32string_view::npos;
}

}  // namespace

// libutf8proc numbers the categories in this order: letters, marks, numbers, punctuation, symbols.
bool is_printable(char32_t point) {
  const utf8proc_category_t category = general_category(point);
  return point == ' ' || (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_SO);
}

bool is_word_rune(char32_t point) {
  const utf8proc_category_t category = general_category(point);
  return point == '_' || (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_ND);
}

std::string to_upper(std::string_view text) { return text_in_case(text, true); }
std::string to_lower(std::string_view text) { return text_in_case(text, false); }

std::string to_title(std::string_view text) {
  std::string out;
  bool in_word = false;
  bool after_joiner = false;
  while (!text.empty()) {
    const Rune rune = take_rune(text);
    const char32_t point = rune.point;
    const bool joins = joins_words(point);
    if (point == kSharpS) {
      out += in_word ? rune.bytes : "Ss";
      in_word = true;
    } else if (is_cased(point)) {
      const bool is_final_sigma = point == kSigma && !starts_with_cased(text);
      const char32_t lower = is_final_sigma ? kFinalSigma : in_case(point, false);
      append_rune(out, in_word ? lower : in_title_case(point));
      in_word = true;
    } else {
      out += rune.bytes;
      if (joins ? after_joiner : separates_words(point)) in_word = false;
    }
    after_joiner = joins;
  }
  return out;
}

std::string_view trim_space(std::string_view text) {
  std::size_t begin = text.size();
  std::size_t end = text.size();
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t at = text.size() - rest.size();
    if (is_unicode_space(take_rune(rest).point)) continue;
    begin = std::min(begin, at);
    end = text.size() - rest.size();
  }
  return text.substr(begin, end - begin);
}

}  // namespace muster::alerting::gotemplate
