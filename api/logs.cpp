#include "api/logs.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "base/base64.h"

namespace muster::agent {

Result<LogQuery> log_query(const Query& query) {
  constexpr std::size_t kDefaultLines = 100;
  LogQuery wanted;
  wanted.json = query.has("json");
  wanted.after = query.text("after");
  if (!wanted.after.empty()) {
    if (!query.has("lines") && !query.has("since")) return wanted;
    return fail(Code::InvalidArgument, "after cannot be combined with lines or since");
  }
  const auto lines = query.number("lines", kDefaultLines, kLogLinesMax);
  if (!lines) return tl::unexpected<Error>(lines.error());
  wanted.lines = *lines;
  if (!query.has("since")) return wanted;
  const auto since = query.duration("since", Duration::zero(), kLogSinceMax);
  if (!since) return tl::unexpected<Error>(since.error());
  wanted.since = *since;
  return wanted;
}

ApiResponse log_list(const std::vector<StoredLog>& logs) {
  auto list = nlohmann::json::array();
  for (const StoredLog& one : logs) {
    list.push_back({{"instance", one.instance},
                    {"workload", one.workload},
                    {"bytes", one.bytes},
                    {"written", time_json(one.written)},
                    {"ended", one.ended}});
  }
  return ok_json({{"logs", std::move(list)}});
}

ApiResponse log_response(LogText log, const LogQuery& query) {
  if (query.json) {
    return ok_json(
        {{"position", log.position}, {"text_base64", base64(log.text)}, {"skipped", log.skipped}});
  }
  return ApiResponse{200, std::string(kTextType), std::move(log.text)}.with(
      kLogPositionHeader, std::move(log.position));
}

}  // namespace muster::agent
