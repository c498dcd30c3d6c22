// What has a workload printed: lately, since then, and since somebody last looked?
//
// Drivers (files). Any thread but the control thread, as disks may block. PATH is the newest file
// of an output, PATH.1 the one before, and so on; each is renamed when the next begins (or copied
// and cut to nothing, by workloads/logs/posix_logs.h). A reader goes on from a position, a text
// that names a file and a place in it, over any number of renames.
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
  // Only what comes after this position. Empty, or one whose file is gone: all that there is.
  std::string after;
  // At most so many of the last lines. Nothing: from `after` on, and the rest with the next read.
  std::optional<std::size_t> lines;
  WallTime since{};  // nothing of a file that was last written before
};
struct LogPiece {
  std::string text;  // bytes as the workload wrote them
  std::string position;
  bool skipped = false;  // the file of `after` is gone, and what else it held with it
};
// At most `bytes_max` bytes: with `lines` the last ones, then the first line may be missing or, if
// it alone is longer, be cut. NotFound: there is no such file; InvalidArgument: no position.
[[nodiscard]] Result<LogPiece> read_log(const std::string& path, const LogWanted& wanted,
                                        std::size_t bytes_max);

// Where outputs stood when, so that they can be read from a time on. In memory: after a restart of
// the agent more is read than was asked for. Any thread.
class LogMarks {
 public:
  static constexpr std::size_t kMarksMax = 512;  // of an output; older ones stand farther apart

  // Looks at the file now. Cheap; to be called again and again.
  void note(InstanceId instance, const std::string& path, Instant now);
  // The last position noted before `then`; empty: none.
  [[nodiscard]] std::string position(InstanceId instance, Instant then);
  // Forgets all others.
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
