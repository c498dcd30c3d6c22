// How does text become JSON, and JSON text?
//
// Pure functions. nlohmann's reader and writer are compiled here alone, for each source that called
// them took seconds more. Neither throws, whatever a text holds.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace muster {

// is_discarded() when the text is no JSON.
[[nodiscard]] nlohmann::json read_json(std::string_view text);

// Text that is not UTF-8 is written with U+FFFD where it is not. `indent`: blanks a level; -1: all
// in one line.
[[nodiscard]] std::string write_json(const nlohmann::json& value);
// `text` as a string of JSON behind `out`, for what is too large to be made a tree first.
void append_json_string(std::string& out, std::string_view text);
// As write_json(), with an escape for every character beyond ASCII.
[[nodiscard]] std::string write_ascii_json(const nlohmann::json& value, int indent = -1);

}  // namespace muster
