// What has a unit of systemd printed, as the journal has it?
//
// Driver (libsystemd). Any thread but the control thread, as disks may block. Lines of systemd
// itself about the unit are among them, as `journalctl --unit` shows them. A reader goes on from a
// position, as with workloads/logs/posix_log_reader.h: here it is a cursor of the journal.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/time.h"
#include "workloads/logs/posix_log_reader.h"

namespace muster::workloads {

// As read_log(), whose `after` may also be "0-0" for the beginning. `since`: only what is younger.
[[nodiscard]] Result<LogPiece> read_unit_log(const std::string& unit, const LogWanted& wanted,
                                             std::optional<WallTime> since, std::size_t bytes_max);

}  // namespace muster::workloads
