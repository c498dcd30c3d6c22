// In which lines do two texts differ?
//
// Driver (dtl), without state.
#pragma once

#include <string>
#include <string_view>

namespace muster::agent {

// As `diff -u` with these names prints it; empty: in none.
[[nodiscard]] std::string unified_difference(const std::string& old_name, std::string_view before,
                                             const std::string& new_name, std::string_view after);

}  // namespace muster::agent
