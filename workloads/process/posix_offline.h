// Blocks a program's network access.
//
// A driver (Linux: seccomp(2)). It guards against mistakes, and not against a hostile program.
#pragma once

namespace muster::workloads {

// From now on, this process and its descendants cannot open IP or packet sockets. Unix and netlink
// sockets still work. Call it in a child between fork and exec. Returns 0 or an errno.
[[nodiscard]] int forbid_network() noexcept;

}  // namespace muster::workloads
