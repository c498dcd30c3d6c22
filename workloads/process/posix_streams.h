// Creates the pseudo-terminal or the pipes for an interactive program.
//
// A driver (pts(4), pipe(7)). Does not block; any thread.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "base/io/posix_file.h"

namespace muster::workloads {

struct ProgramStreams {
  // The caller's ends, which are non-blocking. With a terminal, `errors` is not open.
  Descriptor input;
  Descriptor out;
  Descriptor errors;
  Descriptor packed;  // the program's ends, packed for CommandKind::Interactive
};
[[nodiscard]] Result<ProgramStreams> open_streams(bool terminal);

// Has no effect on a pipe, or if `rows` is 0.
void set_window_size(int terminal, std::uint16_t rows, std::uint16_t columns);

}  // namespace muster::workloads
