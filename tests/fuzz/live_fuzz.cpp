// Fuzzes LiveBoard, which holds the rows of the web UI's live view. Each line of the input is used
// as an update from the coordinator and as a viewer's Last-Event-ID. Viewers must always get one
// line of JSON, and a second board that follows the first must end up identical.
#include <cstddef>
#include <cstdint>

#include <nlohmann/json.hpp>

#include "api/live_board.h"
#include "base/json_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  using namespace muster::agent;
  const LiveTopics all = LiveTopics().set();
  LiveBoard board("e");
  LiveBoard follower("f");
  std::string cursor;
  for (std::string_view rest(reinterpret_cast<const char*>(data), size); !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    const std::string before = board.cursor();
    CHECK(board.take(line).has_value() || board.cursor() == before);
    const std::string rows = board.since(line, live_topics(line).value_or(all)).rows;
    CHECK(rows.empty() || (read_json(rows).is_object() && rows.find_first_of("\r\n") == rows.npos));
    const auto taken = follower.take(board.encode_update(board.since(cursor, all)));
    CHECK(taken.has_value());
    cursor = *taken;
  }
  CHECK(read_json(follower.since("", all).rows) == read_json(board.since("", all).rows));
  return 0;
}
