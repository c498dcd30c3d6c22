// Which line of what a program wrote says how it went, for people?
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace muster::workloads {

// The last one that is not empty: at most 200 bytes, with ? for what cannot be shown.
[[nodiscard]] std::string last_line(std::string_view text);

}  // namespace muster::workloads
