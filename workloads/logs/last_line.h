// Extracts the last line of a program's output, for use in status messages.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace muster::workloads {

// Returns the last non-empty line: at most 200 bytes, with ? in place of unprintable bytes.
[[nodiscard]] std::string last_line(std::string_view text);

}  // namespace muster::workloads
