// Parses queries for the output of an instance, and builds the responses.
//
// Pure. The output of workloads is not part of a View.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/query.h"
#include "api/response.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

inline constexpr std::size_t kLogLinesMax = 10'000;
inline constexpr std::size_t kLogBytesMax = std::size_t{1} << 20;  // of one answer
inline constexpr Duration kLogSinceMax = std::chrono::hours(24 * 365);
// The value of `after` that requests the whole log.
inline constexpr std::string_view kLogBeginning = "0-0";
// The response header with the value of `after` that continues where the response ended.
inline constexpr std::string_view kLogPositionHeader = "Muster-Log-Position";

struct LogQuery {
  std::optional<std::size_t> lines;  // nullopt means everything from `after` on
  std::string after;
  std::optional<Duration> since;  // only output that is at most this old
  bool json = false;              // respond in JSON, for clients that cannot read headers
};
// Parses the query of /v1/logs/INSTANCE: ?lines=&since= or ?after=, each with an optional &json.
// Fails with InvalidArgument if a value is malformed or the two forms are mixed.
[[nodiscard]] Result<LogQuery> log_query(const Query& query);

struct LogText {
  std::string text;  // bytes as the workload wrote them
  std::string position;
  bool skipped = false;  // unread output between `after` and this text was deleted
};
[[nodiscard]] ApiResponse log_response(LogText log, const LogQuery& query);

// The stored output of one instance on this node.
struct StoredLog {
  InstanceId instance = 0;
  std::string workload;     // empty if no longer known
  std::uint64_t bytes = 0;  // total of all its files
  WallTime written{};       // the time of the last write
  bool ended = false;       // no process of the instance is running
};
// The response to /v1/logs: {"logs": [...]}, with one entry per instance.
[[nodiscard]] ApiResponse log_list(const std::vector<StoredLog>& logs);

}  // namespace muster::agent
