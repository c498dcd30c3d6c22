// Escapes untrusted text so that a terminal displays it instead of interpreting it.
//
// Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace muster::agent {

enum class Lines {
  One,    // escapes line breaks too, so that the text cannot forge a line of output
  Whole,  // keeps line breaks and tabs, for a log or a document
};

// Leaves the letters of all scripts unchanged. Uses JSON and C escapes for control characters (\n,
// \x1b), marks that change the text direction (\u202e; Unicode's Bidi_Control), line and paragraph
// separators, and bytes that are not UTF-8 (\xff).
[[nodiscard]] std::string escaped(std::string_view untrusted, Lines lines = Lines::One);

// Returns the number of trailing bytes, 0 to 3, that form an incomplete UTF-8 character. A caller
// that escapes text in pieces holds these bytes back until the next piece.
[[nodiscard]] std::size_t unfinished_bytes(std::string_view utf8);

}  // namespace muster::agent
