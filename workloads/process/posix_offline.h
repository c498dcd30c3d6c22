// Keeps a program from the network.
//
// A driver (Linux: seccomp(2)). It guards against mistakes, and not against a hostile program.
#pragma once

namespace muster::workloads {

// From now on, this process and all that it starts cannot open IP or packet sockets. Unix and
// netlink sockets work. For a child between fork and exec: 0, or an errno.
[[nodiscard]] int forbid_network() noexcept;

}  // namespace muster::workloads
