// Whose programs does this node run?
//
// A driver (Linux: uname(2), binfmt_misc). Free functions without state; any thread.
#pragma once

#include <string>

namespace muster::workloads {

// As `uname -m` says: "x86_64", "aarch64". Empty: somebody has taught the kernel to run programs
// for other processors (qemu-user), so it runs any.
[[nodiscard]] std::string machine();

}  // namespace muster::workloads
