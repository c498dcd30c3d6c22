// Case conversion and character classes for Unicode, independent of the machine's locale.
//
// Pure functions, with the tables of libutf8proc. Case follows Unicode's simple mappings. As in Go,
// an unassigned code point is neither printable nor a letter.
#pragma once

#include <string>
#include <string_view>

namespace muster::alerting::gotemplate {

[[nodiscard]] bool is_printable(char32_t point);
[[nodiscard]] bool is_word_rune(char32_t point);  // a letter, a combining mark, a digit or _

// Bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] std::string to_upper(std::string_view text);
[[nodiscard]] std::string to_lower(std::string_view text);
// Converts the first letter of each word to upper case, and the rest to lower case. Digits, _ and a
// single apostrophe, period or colon do not end a word.
[[nodiscard]] std::string to_title(std::string_view text);

[[nodiscard]] std::string_view trim_space(std::string_view text);

}  // namespace muster::alerting::gotemplate
