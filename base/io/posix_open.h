// Opens the file or the Unix socket that a probe names.
//
// A driver (POSIX), without state. Any thread; a file system that hangs blocks it.
#pragma once

#include <cstdint>
#include <string>

#include "base/io/posix_file.h"

namespace muster {

enum class OpenFor : std::uint8_t {
  Nothing,
  Stat,     // the descriptor serves only fstat(2), so no device is opened
  Read,     // a regular file. EISDIR or EINVAL: it is none
  Connect,  // a stream socket that does not block. EAGAIN: the server's backlog is full
};

struct Opened {
  Descriptor descriptor;
  int error = 0;  // an errno; 0: it is open
};

// With the rights of the calling thread. Pre: `purpose` is not Nothing.
[[nodiscard]] Opened open_path(OpenFor purpose, const std::string& path);

}  // namespace muster
