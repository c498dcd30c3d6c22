// Finds brackets in YAML text that enclose too much to be parsed safely.
//
// yaml-cpp buffers everything between brackets until it reaches the closing bracket: half a
// megabyte of such text needs 100 MB or more. The brackets are therefore measured in the raw text,
// before the parser starts.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace muster {

struct BracketLimits {
  std::size_t depth;  // nesting depth of brackets
  std::size_t keys;   // keys in one {}
  std::size_t marks;  // brackets, commas and quotes inside one outermost pair
};
struct BracketExcess {
  enum class Of { Depth, Keys, Marks };
  Of of;
  std::size_t at;  // offset in the text at which the limit was exceeded
};

// Returns the first place where a limit is exceeded. Brackets inside scalars of any style do not
// count. Invalid YAML may be measured wrongly, but the parser then rejects it.
[[nodiscard]] std::optional<BracketExcess> find_bracket_excess(std::string_view text,
                                                               const BracketLimits& limits);

}  // namespace muster
