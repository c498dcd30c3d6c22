// Sessions of the Consul API in a cluster of production Nodes, in virtual time.
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct LockSessions : testing::Test {
  void form(std::uint64_t seed, SessionSpec spec) {
    world = std::make_unique<World>(WorldOptions{}, seed);
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] {
          const auto state = world->state();
          return state && state->nodes.size() == world->names().size();
        },
        15s));
    spec.node = "n4";
    ASSERT_TRUE(ask("n5", CreateSession{id, std::move(spec)}));
  }
  bool ask(const NodeName& node, CommandBody body) {
    const std::uint64_t request = world->write(node, std::move(body));
    world->run_until([&] { return world->write_result(request).has_value(); }, 12s);
    const auto result = world->write_result(request);
    return result && result->has_value();
  }
  bool ends_within(Duration limit) {
    return world->run_until(
        [&] {
          const auto state = world->state();
          return state && !state->sessions.contains(id);
        },
        limit);
  }

  const std::string id = "00000000-0000-0000-0000-000000000001";
  std::unique_ptr<World> world;
};

TEST_F(LockSessions, ANewCoordinatorRestartsTheTtlRegardlessOfItsWallClock) {
  form(1, {.ttl = 10s});
  world->run_for(15s);
  const NodeName before = world->coordinator();
  for (const NodeName& name : world->names()) world->jump_wall_clock(name, 1h);
  world->kill_node(before);
  EXPECT_FALSE(ends_within(20s));
  EXPECT_TRUE(ends_within(5s));
  EXPECT_EQ(world->violation(), "");
}

TEST_F(LockSessions, ACoordinatorThatIsCutOffAcknowledgesNoRenewal) {
  form(2, {.ttl = 10s});
  const NodeName before = world->coordinator();
  world->partition({before});
  EXPECT_FALSE(ask(before, RenewSession{id}));
  world->run_for(3s);
  EXPECT_TRUE(ask("n5", RenewSession{id}));
  EXPECT_FALSE(ends_within(20s));
  EXPECT_TRUE(ends_within(1s));
  EXPECT_EQ(world->violation(), "");
}

TEST_F(LockSessions, ASessionThatWatchesItsNodeEndsWhenTheNodeFails) {
  form(3, {.node_checks = {"serfHealth"}});
  EXPECT_FALSE(ends_within(30s));
  world->power_off("n4");
  EXPECT_FALSE(ends_within(15s));
  EXPECT_TRUE(ends_within(5s));
  EXPECT_EQ(world->violation(), "");
}

}  // namespace
}  // namespace muster::sim
