// Formats one number or string according to a verb of Go's package fmt.
//
// Pure functions. Each returns nothing for a verb that does not apply to its type.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muster::alerting::gotemplate {

// One parsed format directive, such as %-8.3f.
struct Directive {
  char32_t verb = 'v';
  bool plus = false;
  bool minus = false;
  bool sharp = false;
  bool space = false;
  bool zero = false;
  bool field_names = false;  // %+v
  bool go_syntax = false;    // %#v
  std::size_t width = 0;     // in characters
  std::optional<std::size_t> precision{};
};

[[nodiscard]] std::string padded(std::string text, const Directive& directive);

[[nodiscard]] std::optional<std::string> format_integer(std::int64_t number,
                                                        const Directive& directive);
[[nodiscard]] std::optional<std::string> format_float(double number, const Directive& directive);
[[nodiscard]] std::optional<std::string> format_string(std::string_view text,
                                                       const Directive& directive);

}  // namespace muster::alerting::gotemplate
