// The record of a master's aborts: DATA_DIR/aborts, written by a handler of fatal signals.
//
// A driver (signals, one file). There is one record in a process. The file has one line of a fixed
// length, "COUNT INDEX WORKLOAD", and is made at the start, so that a full disk does not prevent
// the write. It is not synced: after a power cut a count may be lower. Deleting it resets the
// count.
#pragma once

#include <string>

#include "agent/core/coordinator/abort_breaker.h"
#include "base/error.h"

namespace muster::agent {

struct AbortRecord {
  AbortHistory history;
  AbortRecorder recorder;
};

// Reads the history and installs the handlers for SIGABRT, SIGSEGV, SIGBUS, SIGFPE and SIGILL. They
// pass each signal on, so the process ends as it would without them. Call it once, on the control
// thread. A file that cannot be understood counts as empty.
[[nodiscard]] Result<AbortRecord> open_abort_record(const std::string& data_dir);

}  // namespace muster::agent
