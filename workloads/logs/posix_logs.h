// How does a workload's output stay small and readable while its process keeps the file open?
//
// A driver (files). Free functions without state; any thread but the control thread, as disks may
// block. Rotation copies the file away and cuts it to nothing: its writers append (O_APPEND), so
// they go on at the new end, and they need no agent for it. What they write in the instant between
// the last read and the cut is lost.
//
// PATH is the newest file, PATH.1 the one before, up to PATH.KEEP.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"

namespace muster::workloads {

// Does nothing while the file is not larger than `max_bytes`, or not there. Keeps `keep` older
// files; 0: what is cut off is gone. After an error (Exhausted: disk full; PermissionDenied) the
// newest output is still all there, in a file that grows on. One caller a path at a time.
// Of a file that has grown beyond `kept_bytes_max`, the newest lines are kept.
[[nodiscard]] Status rotate_if_larger(const std::string& path, std::uint64_t max_bytes, int keep,
                                      std::uint64_t kept_bytes_max = UINT64_MAX);

}  // namespace muster::workloads
