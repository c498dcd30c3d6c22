// Opens a file or a Unix socket as another user.
//
// A driver (Linux). Any thread; the thread has that user's permissions during the call. The user
// database or a file system may block it.
#pragma once

#include <string>

#include "base/error.h"
#include "base/io/posix_open.h"
#include "base/permitted.h"

namespace muster::workloads {

// The server behind a socket sees that user as its peer. Fails if this process cannot or may not
// act as the user.
[[nodiscard]] Result<Opened> open_as(const Permit& permit, OpenFor purpose,
                                     const std::string& path);

}  // namespace muster::workloads
