// Compares two texts line by line.
//
// A stateless driver (dtl).
#pragma once

#include <string>
#include <string_view>

namespace muster::agent {

// Returns the difference in the format of `diff -u`, or an empty string if the texts are equal.
[[nodiscard]] std::string unified_difference(const std::string& old_name, std::string_view before,
                                             const std::string& new_name, std::string_view after);

}  // namespace muster::agent
