// Stores the rows that GET /v1/live shows, and finds the rows that changed after a cursor.
//
// Pure. Rows are JSON, keyed by topic and key. Each row has the number of its last change, so the
// cost of an update is proportional to its size. The coordinator has a board that
// api/live_rows.h fills. An agent with viewers has a board that mirrors the coordinator's.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"

namespace muster::agent {

enum class LiveTopic {
  Agent,  // describes the responding agent; never copied from another board
  Cluster,
  Masters,
  Nodes,
  Workloads,
  Instances,
  Alerts,
  Silences,
  Events,
  Checks,
  Receivers,
  Users,
  Problems  // one row: the body of /v1/problems
};
inline constexpr std::array<std::string_view, 13> kLiveTopics{
    "agent",    "cluster", "masters", "nodes",     "workloads", "copies",  "alerts",
    "silences", "events",  "checks",  "receivers", "users",     "problems"};
using LiveTopics = std::bitset<kLiveTopics.size()>;
// Parses comma-separated topic names. An empty text means all topics. Agent is always included.
// Fails with InvalidArgument if a name is unknown.
[[nodiscard]] Result<LiveTopics> live_topics(std::string_view names);

// An agent follows the coordinator by reading this path with ?after=CURSOR&wait=DURATION. The
// response is {"whole": BOOL, "cursor": TEXT, "rows": Update::rows}.
inline constexpr std::string_view kLivePath = "/v1/live";

class LiveBoard {
 public:
  using Rows = std::map<std::string, std::string>;  // key, JSON
  // The number of deleted rows to remember. A reader that is further behind gets all rows again.
  static constexpr std::size_t kDeletedRowsMax = 4096;

  // `epoch` must differ from that of every other board.
  explicit LiveBoard(std::string epoch) : epoch_(std::move(epoch)) {}

  // An empty `row` deletes the row. Putting an identical row is not a change.
  void put(LiveTopic topic, const std::string& key, std::string row);
  void replace(LiveTopic topic, Rows rows);

  [[nodiscard]] std::string cursor() const { return epoch_ + "-" + std::to_string(changes_); }
  struct Update {
    // `rows` has all rows, because the cursor is not from this board or is too old.
    bool whole = false;
    std::string rows;  // {TOPIC: {KEY: ROW or null}}; empty if nothing has changed
  };
  // `cursor` is untrusted input.
  [[nodiscard]] Update since(std::string_view cursor, LiveTopics topics) const;

  // Encodes an update for a board that mirrors this one.
  [[nodiscard]] std::string encode_update(const Update& update) const;
  // Applies the result of another board's encode_update(), and returns that board's cursor. Fails
  // with InvalidArgument and changes nothing if the text is malformed.
  [[nodiscard]] Result<std::string> take(std::string_view encoded);

 private:
  struct Row {
    std::string json;  // empty if the row was deleted
    std::uint64_t change = 0;
  };
  using Table = std::map<std::string, Row>;
  void forget_deleted_rows();

  std::string epoch_;
  std::array<Table, kLiveTopics.size()> tables_;
  std::map<std::uint64_t, std::pair<std::size_t, std::string>> by_change_;  // topic, key
  std::uint64_t changes_ = 0;
  std::uint64_t known_since_ = 0;  // every later change is in by_change_, or was superseded
  std::size_t deleted_ = 0;
};

}  // namespace muster::agent
