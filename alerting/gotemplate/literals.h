// Parses Go's number, character and string literals.
//
// Pure functions. Each returns nothing if the text is not a valid literal of its kind.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "alerting/gotemplate/value.h"

namespace muster::alerting::gotemplate {

// Returns an Int, a Float or a Complex, depending on the notation. Returns nothing if the number
// does not fit in 64 bits.
[[nodiscard]] std::optional<Value> parse_number(std::string_view text);
[[nodiscard]] std::optional<double> parse_float(std::string_view text);  // also Inf and NaN

// Pre for both: `text` starts and ends with its quote.
[[nodiscard]] std::optional<Value> parse_character(std::string_view text);
[[nodiscard]] std::optional<std::string> parse_string(std::string_view text);

}  // namespace muster::alerting::gotemplate
