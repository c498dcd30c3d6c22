// Records in DATA_DIR/aborts, from a handler of fatal signals, that this master has crashed while
// it was the coordinator.
//
// A driver (signals, one file). A process has one record. The file has one line of a fixed length,
// "COUNT INDEX WORKLOAD", with the fields of AbortHistory. It is created at startup, so that a full
// disk does not prevent the write. It is not synced, so the count may be too low after a power cut.
// Deleting the file resets the count.
#pragma once

#include <string>

#include "agent/core/coordinator/abort_breaker.h"
#include "base/error.h"

namespace muster::agent {

struct AbortRecord {
  AbortHistory history;
  AbortRecorder recorder;
};

// Reads the history and installs handlers for SIGABRT, SIGSEGV, SIGBUS, SIGFPE and SIGILL. The
// handlers pass each signal on, so the process dies as it would without them. Call this once, on
// the control thread. A file that cannot be parsed counts as empty.
[[nodiscard]] Result<AbortRecord> open_abort_record(const std::string& data_dir);

}  // namespace muster::agent
