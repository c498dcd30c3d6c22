// Does a pair of brackets in YAML text hold more than a parser should be given?
//
// yaml-cpp keeps everything between brackets until it has seen their end: half a megabyte of them
// takes a hundred and more. So they are measured in the text itself, before it starts.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace muster {

struct BracketLimits {
  std::size_t depth;  // of brackets in brackets
  std::size_t keys;   // of one {}
  std::size_t marks;  // brackets, commas and quotes between one pair and its end
};
struct BracketExcess {
  enum class Of { Depth, Keys, Marks };
  Of of;
  std::size_t at;  // offset in the text: where the limit was passed
};

// The first excess. Brackets in text of any notation are text. What is no YAML may be measured
// wrongly: whoever parses it finds out.
[[nodiscard]] std::optional<BracketExcess> too_much_in_brackets(std::string_view text,
                                                                const BracketLimits& limits);

}  // namespace muster
