#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "api/live_board.h"
#include "api/live_rows.h"
#include "base/rng.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::agent {
namespace {

using nlohmann::json;

const LiveTopics kEveryTopic = LiveTopics().set();

json all_rows(const LiveBoard& board) { return json::parse(board.since("", kEveryTopic).rows); }

TEST(LiveBoard, ReturnsOnlyTheLatestVersionOfRowsChangedAfterACursor) {
  LiveBoard board("e");
  board.put(LiveTopic::Nodes, "a", R"({"v":1})");
  board.put(LiveTopic::Nodes, "b", R"({"v":1})");
  const std::string cursor = board.cursor();
  board.put(LiveTopic::Nodes, "a", R"({"v":1})");
  board.put(LiveTopic::Nodes, "never there", "");
  EXPECT_EQ(board.cursor(), cursor);
  board.put(LiveTopic::Nodes, "a", R"({"v":2})");
  board.put(LiveTopic::Nodes, "a", R"({"v":3})");
  board.put(LiveTopic::Nodes, "b", "");
  const LiveBoard::Update update = board.since(cursor, kEveryTopic);
  EXPECT_FALSE(update.whole);
  EXPECT_EQ(update.rows, R"({"nodes":{"a":{"v":3},"b":null}})");
  EXPECT_EQ(board.since(cursor, *live_topics("alerts")).rows, "");
  EXPECT_EQ(board.since("", *live_topics("nodes")).rows, R"({"agent":{},"nodes":{"a":{"v":3}}})");
}

TEST(LiveBoard, AnUnknownCursorGetsAllRows) {
  LiveBoard board("e");
  board.put(LiveTopic::Nodes, "a", "{}");
  for (const char* cursor : {"", "e", "e-", "f-1", "e-2", "e-1x", "e--1", "e-99999999999999999999"})
    EXPECT_TRUE(board.since(cursor, kEveryTopic).whole) << cursor;
}

TEST(LiveBoard, OnlyAReaderThatMissedForgottenDeletionsGetsAllRows) {
  LiveBoard board("e");
  board.put(LiveTopic::Events, "stays", "{}");
  const std::string behind = board.cursor();
  for (std::size_t i = 0; i < 3 * LiveBoard::kDeletedRowsMax; ++i) {
    const std::string cursor = board.cursor();
    board.put(LiveTopic::Events, std::to_string(i), "{}");
    board.put(LiveTopic::Events, std::to_string(i), "");
    ASSERT_FALSE(board.since(cursor, kEveryTopic).whole);
  }
  EXPECT_TRUE(board.since(behind, kEveryTopic).whole);
  EXPECT_EQ(all_rows(board)["events"].size(), 1U);
}

TEST(LiveBoard, AnotherCoordinatorsWholeStateChangesOnlyWhatDiffers) {
  LiveBoard first("1");
  LiveBoard second("2");
  LiveBoard follower("f");
  follower.put(LiveTopic::Agent, "me", "{}");
  first.replace(LiveTopic::Nodes, {{"same", "{}"}, {"gone", "{}"}});
  second.replace(LiveTopic::Nodes, {{"same", "{}"}, {"new", "{}"}});
  second.put(LiveTopic::Agent, "other", "{}");
  const auto followed = follower.take(first.encode_update(first.since("", kEveryTopic)));
  const std::string cursor = follower.cursor();
  ASSERT_TRUE(follower.take(second.encode_update(second.since(*followed, kEveryTopic))));
  EXPECT_EQ(follower.since(cursor, kEveryTopic).rows, R"({"nodes":{"gone":null,"new":{}}})");
}

TEST(LiveBoard, AMalformedUpdateChangesNothing) {
  LiveBoard board("e");
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  for (const std::string& text :
       {std::string(), std::string("[]"), std::string(R"({"cursor":1,"rows":{}})"),
        R"({"cursor":"","rows":{"nodes":{"a":{"b":)" + deep + "}}}}"})
    EXPECT_FALSE(board.take(text));
  EXPECT_EQ(board.cursor(), "e-0");
}

struct LiveRowsTest : failover::StateTest {
  View view() const {
    View result;
    result.cluster = "blue";
    result.now = wall;
    MasterView master;
    master.has_leader = true;
    master.state = std::make_shared<const ClusterState>(state);
    Waits waits;
    for (const auto& [name, why] : failover::plan(state, wall, {}).waits) waits.put(name, why);
    master.waits = std::make_shared<const Waits>(waits);
    result.master = std::make_shared<const MasterView>(std::move(master));
    return result;
  }
  void apply_random_change(Rng& rng) {
    const NodeName name = "n" + std::to_string(rng.below(6));
    WorkloadSpec wanted = spec("w" + std::to_string(rng.below(4)), 3);
    wanted.on_every_node = wanted.name == "w0";
    wanted.resources.cpu_millis = wanted.name == "w1" ? 3000 : 100;
    switch (rng.below(8)) {  // an invalid command is rejected, and changes nothing
      case 0: return node(name);
      case 1: return void(put(NodeFailed{name, "silent"}));
      case 2: return void(put(ForgetNode{name}));
      case 3: return void(put(PutWorkload{wanted}));
      case 4: return void(put(StopWorkload{wanted.name}));
      case 5: return agents_obey();
      default:
        for (CommandBody& body : failover::plan(state, wall, {}).commands) EXPECT_TRUE(put(body));
    }
  }
};

TEST_F(LiveRowsTest, IncrementalRowsEqualRowsBuiltFromScratch) {
  Rng rng(7);
  LiveRows following("f");
  LiveBoard mirror("m");
  std::string cursor;
  std::size_t instances = 0;
  for (int round = 0; round < 600; ++round) {
    apply_random_change(rng);
    wall += std::chrono::seconds(2);  // alerts that are not stored are refreshed on a timer
    const View now = view();
    following.follow(now);
    const LiveBoard& board = following.board();
    cursor = mirror.take(board.encode_update(board.since(cursor, kEveryTopic))).value();
    LiveRows fresh("n");
    fresh.follow(now);
    const json rows = all_rows(fresh.board());
    ASSERT_EQ(json::diff(all_rows(mirror), rows), json::array()) << "round " << round;
    ASSERT_EQ(rows["nodes"].size(), state.nodes.size());
    ASSERT_EQ(rows["copies"].size(), state.placements.size());
    instances += state.placements.size();
  }
  EXPECT_GT(instances, 600U);
}

}  // namespace
}  // namespace muster::agent
