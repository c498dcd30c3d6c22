// Reads an instance's log files: the last lines, everything since a time, or everything after the
// previous read.
//
// Drivers (files). Any thread but the control thread, as disks may block. PATH is the newest file,
// PATH.1 the one before, and so on. Files are rotated by renaming, or by copying and truncating
// (workloads/logs/posix_logs.h). A reader resumes from a position: a string that identifies a file
// and an offset, and stays valid across renames.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::workloads {

struct LogWanted {
  // Read only what follows this position. If it is empty or its file is gone, read from the start.
  std::string after;
  // Return at most this many lines from the end. If unset, read forward from `after`, and leave
  // what does not fit for the next read.
  std::optional<std::size_t> lines;
  WallTime since{};  // skip files that were last written before this time
};
struct LogPiece {
  std::string text;  // bytes as the workload wrote them
  std::string position;
  bool skipped = false;  // the file of `after` is gone, so output may be missing
};
// Returns at most `bytes_max` bytes. With `lines`, these are the last bytes, and an incomplete
// first line is dropped unless it is the only line. NotFound: the file does not exist.
// InvalidArgument: `after` is not a valid position.
[[nodiscard]] Result<LogPiece> read_log(const std::string& path, const LogWanted& wanted,
                                        std::size_t bytes_max);

// Records log positions over time, so that a log can be read from a given time on. The marks are
// only in memory, so after an agent restart a read returns more than was requested. Any thread.
class LogMarks {
 public:
  static constexpr std::size_t kMarksMax = 512;  // per instance; older marks are thinned out

  // Records the current end of the file. Cheap; call it periodically.
  void note(InstanceId instance, const std::string& path, Instant now);
  // Returns the last position recorded before `then`, or an empty string.
  [[nodiscard]] std::string position(InstanceId instance, Instant then);
  // Drops the marks of all other instances.
  void keep_only(const std::function<bool(InstanceId)>& wanted);

 private:
  struct Mark {
    Instant at;
    std::string position;
  };
  std::mutex mutex_;
  std::map<InstanceId, std::deque<Mark>> marks_;  // oldest first
};

}  // namespace muster::workloads
