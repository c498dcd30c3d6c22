// Parses and serializes JSON.
//
// Pure functions. nlohmann's parser and serializer are compiled only here, because they add seconds
// to the compile time of each source that calls them. Neither throws on any input.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace muster {

// If the text is not valid JSON, is_discarded() is true for the result.
[[nodiscard]] nlohmann::json read_json(std::string_view text);

// Writes one line. Invalid UTF-8 is replaced with U+FFFD.
[[nodiscard]] std::string write_json(const nlohmann::json& value);
// Appends `text` to `out` as a JSON string. For output that is too large to build as a tree first.
void append_json_string(std::string& out, std::string_view text);
// Like write_json(), but escapes every non-ASCII character. `indent` is the number of spaces per
// level; -1 writes one line.
[[nodiscard]] std::string write_ascii_json(const nlohmann::json& value, int indent = -1);

}  // namespace muster
