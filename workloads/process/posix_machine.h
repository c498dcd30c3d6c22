// Reports the CPU architecture whose programs this node can run.
//
// A driver (Linux: uname(2), binfmt_misc). Free functions without state; any thread.
#pragma once

#include <string>

namespace muster::workloads {

// As printed by `uname -m`: "x86_64", "aarch64". Empty if qemu-user is registered with the kernel,
// so that the node runs programs of any architecture.
[[nodiscard]] std::string machine();

}  // namespace muster::workloads
