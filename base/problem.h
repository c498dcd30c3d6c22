// What is wrong with a value that came from outside, and where in it?
//
// Pure functions and plain values. A check finds Problems by key and knows no file; who read the
// file adds its name, line and column (base/io/yaml_reader.h).
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/text.h"

namespace muster {

struct Problem {
  std::string path;  // the keys as in YAML: "masters[1].rpc"; empty: the whole
  std::string what;  // what is wrong and what is expected: one line, no full stop
  bool operator==(const Problem&) const = default;
};
// InvalidArgument, "path: what".
[[nodiscard]] Error to_error(const Problem& problem);

// Outside text made fit for one line of a log, of JSON or of a terminal: in quotes, in any
// alphabet, with everything escaped that cannot be seen or turns the direction of what follows, and
// with what is not UTF-8; cut after 60 bytes.
[[nodiscard]] std::string in_quotes(std::string_view outside);

// The same with everything escaped that is not ASCII.
[[nodiscard]] std::string in_ascii_quotes(std::string_view outside);

// The next three functions cut and change the text, so the caller must hide secrets first.
//
// Returns the last non-empty line: at most 200 bytes, with ? in place of unprintable bytes.
[[nodiscard]] std::string last_line(std::string_view text);
// Returns the line as a terminal shows it: without colours, and with only the last state of a
// progress bar. It has at most 160 bytes.
[[nodiscard]] std::string as_printed(std::string_view line);
// Returns the start of a response body as one line. HTML is dropped, because the start of a page is
// not useful.
[[nodiscard]] std::string answer_in(std::string_view body);

// How many bytes at the start of `bytes` are well-formed UTF-8 (RFC 3629): no overlong forms, no
// surrogates.
[[nodiscard]] std::size_t utf8_length(std::string_view bytes);
// All of them are.
[[nodiscard]] bool valid_utf8(std::string_view bytes);
// valid_utf8() and no control characters (below 0x20, and 0x7f).
[[nodiscard]] bool one_line_text(std::string_view bytes);

}  // namespace muster
