// Opens the file or the Unix socket that a probe names.
//
// A driver (POSIX), without state. Any thread; a hanging file system blocks that thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/io/posix_file.h"

namespace muster {

enum class OpenFor : std::uint8_t {
  Nothing,
  Stat,     // the descriptor is only for fstat(2), so no device is opened
  Read,     // a regular file; anything else fails with EISDIR or EINVAL
  Connect,  // a non-blocking stream socket; EAGAIN means that the server's backlog is full
};

struct Opened {
  Descriptor descriptor;
  int error = 0;  // an errno; 0 on success
};

// Uses the permissions of the calling thread. Pre: `purpose` is not Nothing.
[[nodiscard]] Opened open_path(OpenFor purpose, const std::string& path);

}  // namespace muster
