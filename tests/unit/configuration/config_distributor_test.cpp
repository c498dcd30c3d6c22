#include "configuration/config_distributor.h"

#include "tests/unit/failover/state/configured_fixture.h"

namespace muster::configuration {
namespace {

using namespace std::chrono_literals;

// Stream 1 belongs to a node with an instance, and stream 2 to a node without one.
struct ConfigDistributorTest : failover::ConfiguredTest {
  ConfigDistributorTest() {
    EXPECT_TRUE(secret("db", "hunter2"));
    EXPECT_TRUE(secret("other", "nobody's"));
    EXPECT_TRUE(set("app", "text", {{"limit"}, {"db"}}));
    key("0");
    run(1, Reaction::None);
    items = pins_on(node_of(1));
    first = distributor.assign(1, items, state).before.changed;
    EXPECT_TRUE(distributor.assign(2, {}, state).before.changed.empty());
    wait(1s);
  }
  Pins pins_on(const NodeName& node) {
    Pins pins;
    for (const rpc::Assignment& item : failover::assignments_for(state, node))
      pins.insert(pins.end(), item.pins.begin(), item.pins.end());
    return pins;
  }
  void key(const std::string& value) { EXPECT_TRUE(put(PutKey{"limit", blob(value), {}})); }
  void wait(Duration time) {
    const Instant end = now + time;
    for (; now <= end; now = distributor.deadline()) {
      for (const auto& [stream, update] : distributor.take_keys(state, wall, now)) {
        EXPECT_EQ(stream, 1U);
        sent.emplace_back(now,
                          update.gone.empty() ? *update.changed.at("key/limit").bytes : "gone");
      }
    }
    now = end;
  }

  Instant now{1h};
  Vault vault;
  ConfigDistributor distributor{&vault};
  Pins items;
  ConfigItems first;
  std::vector<std::pair<Instant, std::string>> sent;
};

TEST_F(ConfigDistributorTest, AnAgentGetsOnlyTheMissingItemsThatItsInstancesUse) {
  EXPECT_EQ(first.size(), 3U);
  EXPECT_EQ(*first.at("secret/db/1").bytes, "hunter2");
  EXPECT_TRUE(distributor.assign(1, items, state).before.changed.empty());
  ConfigDistributor next(&vault);
  std::vector<HeldConfigItem> held;
  for (const auto& [name, item] : first) held.push_back({name, item.stamp});
  next.on_registered(5, held);
  key("1");
  EXPECT_EQ(next.assign(5, items, state).before.changed.size(), 1U);
  EXPECT_EQ(next.assign(5, {}, state).after.gone.size(), 3U);
  EXPECT_FALSE(
      ConfigDistributor(nullptr).assign(1, items, state).before.changed.contains("secret/db/1"));
}

TEST_F(ConfigDistributorTest, TheFirstChangeIsSentAtOnceAndFurtherOnesAfterAQuietPeriod) {
  const Instant began = now;
  for (const char* value : {"1", "2", "3"}) {
    key(value);
    wait(50ms);
  }
  wait(1s);
  key("3");
  wait(1s);
  EXPECT_TRUE(put(DeleteKey{"limit"}));
  wait(0s);
  EXPECT_EQ(sent,
            (decltype(sent){{began, "1"}, {began + 100ms + kQuietPeriod, "3"}, {now, "gone"}}));
}

TEST_F(ConfigDistributorTest, ManyLargeKeysThatChangeTogetherAreSentInSeveralFrames) {
  std::vector<std::string> keys;
  for (int i = 0; i < 20; ++i) keys.push_back("large" + std::to_string(i));
  ASSERT_TRUE(set("app", "other text", {keys, {}}));
  settle();
  static_cast<void>(distributor.assign(1, pins_on(node_of(1)), state));
  for (const std::string& name : keys)
    ASSERT_TRUE(put(PutKey{name, blob(std::string(512 << 10, 'x')), {}}));
  std::vector<std::size_t> counts;
  for (const auto& [stream, update] : distributor.take_keys(state, wall, now))
    counts.push_back(update.changed.size());
  EXPECT_EQ(counts, (std::vector<std::size_t>{16, 4}));
}

TEST_F(ConfigDistributorTest, ContinuousChangesAreSentEveryTwoSeconds) {
  const Instant began = now;
  for (int i = 1; i <= 50; ++i) {
    key(std::to_string(i));
    wait(100ms);
  }
  ASSERT_EQ(sent.size(), 3U);
  EXPECT_EQ(sent[1].first, began + 100ms + kDebounceMax);
  distributor.on_closed(1);
  EXPECT_EQ(distributor.deadline(), kNever);
}

}  // namespace
}  // namespace muster::configuration
