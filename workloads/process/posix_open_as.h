// Opens a file or a Unix socket as another user.
//
// A driver (Linux). Any thread, which has that user's rights for the time of the call. The list of
// users or a file system may block it.
#pragma once

#include <string>

#include "base/error.h"
#include "base/io/posix_open.h"
#include "base/permitted.h"

namespace muster::workloads {

// The server behind a socket sees that user. An error: this process cannot or may not be the user.
[[nodiscard]] Result<Opened> open_as(const Permit& permit, OpenFor purpose,
                                     const std::string& path);

}  // namespace muster::workloads
