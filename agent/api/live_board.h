// What does GET /v1/live show, and what of it has changed since somebody last looked?
//
// Pure. Rows of JSON by topic and key, each with the number of its last change: what is new after a
// cursor costs as much as there is of it. The coordinator has one that agent/api/live_rows.h fills;
// an agent with viewers has one that follows it.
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
  Agent,  // of who answers: it is never taken from another board
  Cluster,
  Masters,
  Nodes,
  Workloads,
  Copies,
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
// Of names separated by commas; all for none; always with Agent. InvalidArgument: one is unknown.
[[nodiscard]] Result<LiveTopics> live_topics(std::string_view names);

// An agent follows the coordinator by reads of this path with ?after=CURSOR&wait=DURATION. The
// answer is {"whole": BOOL, "cursor": TEXT, "rows": News::rows}.
inline constexpr std::string_view kLivePath = "/v1/live";

class LiveBoard {
 public:
  using Rows = std::map<std::string, std::string>;  // key, JSON
  // So many rows that are gone are remembered; whoever is further behind gets all anew.
  static constexpr std::size_t kGoneMax = 4096;

  // `epoch`: of no other board.
  explicit LiveBoard(std::string epoch) : epoch_(std::move(epoch)) {}

  // An empty `row` takes it away. The same row again is no change.
  void put(LiveTopic topic, const std::string& key, std::string row);
  void replace(LiveTopic topic, Rows rows);

  [[nodiscard]] std::string cursor() const { return epoch_ + "-" + std::to_string(changes_); }
  struct News {
    bool whole = false;  // all that there is: the cursor was none of this board, or is too old
    std::string rows;    // {TOPIC: {KEY: ROW or null}}; empty: nothing has changed
  };
  // `cursor` is outside text.
  [[nodiscard]] News since(std::string_view cursor, LiveTopics topics) const;

  // For a board that follows this one.
  [[nodiscard]] std::string told(const News& news) const;
  // Takes what another has told, and returns its cursor. InvalidArgument: it is no such text, and
  // nothing has changed.
  [[nodiscard]] Result<std::string> take(std::string_view told);

 private:
  struct Row {
    std::string json;  // empty: it is gone
    std::uint64_t change = 0;
  };
  using Table = std::map<std::string, Row>;
  void forget_the_gone();

  std::string epoch_;
  std::array<Table, kLiveTopics.size()> tables_;
  std::map<std::uint64_t, std::pair<std::size_t, std::string>> by_change_;  // topic, key
  std::uint64_t changes_ = 0;
  std::uint64_t known_since_ = 0;  // every change after this one is in by_change_, or overtaken
  std::size_t gone_ = 0;
};

}  // namespace muster::agent
