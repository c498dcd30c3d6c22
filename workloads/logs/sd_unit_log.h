// Reads the output of a systemd unit from the journal.
//
// Driver (libsystemd). Any thread but the control thread, as disks may block. The result includes
// systemd's own messages about the unit, as with `journalctl --unit`. A reader resumes from a
// position, as in workloads/logs/posix_log_reader.h. Here the position is a journal cursor.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/time.h"
#include "workloads/logs/posix_log_reader.h"

namespace muster::workloads {

// Like read_log(), but `after` may also be "0-0" for the start. `since` excludes older entries.
[[nodiscard]] Result<LogPiece> read_unit_log(const std::string& unit, const LogWanted& wanted,
                                             std::optional<WallTime> since, std::size_t bytes_max);

}  // namespace muster::workloads
