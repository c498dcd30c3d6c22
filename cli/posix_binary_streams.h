// Reads binary data from standard input, and writes it to standard output.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster::agent {

// Reads all of standard input. Fails on a terminal, or if there are more than `bytes_max` bytes.
[[nodiscard]] Result<std::string> read_binary_input(std::size_t bytes_max);
// Fails if standard output is a terminal or is closed. Call it before any file is opened.
[[nodiscard]] Status check_binary_output();
// Writes to standard output, and syncs it if it is a file. A closed pipe is an error.
[[nodiscard]] Status write_binary_output(std::string_view bytes);

}  // namespace muster::agent
