// Suggests a correction for a mistyped word.
//
// Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace muster::agent {

// Returns the edit distance: the number of insertions, deletions, substitutions and swaps of
// adjacent letters (optimal string alignment).
[[nodiscard]] std::size_t distance(std::string_view a, std::string_view b);

// Returns the word of `known` that is nearest to `typed`, or an empty string if none is near
// enough. The first word wins a tie.
[[nodiscard]] std::string nearest(std::string_view typed, const std::vector<std::string>& known);

}  // namespace muster::agent
