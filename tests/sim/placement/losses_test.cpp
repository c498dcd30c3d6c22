// Tests where instances are placed when many nodes fail at once and are detected one after the
// other.
#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

TEST(ManyLost, NoInstanceIsPlacedOnAFailedNodeThatIsNotDetectedYet) {
  constexpr std::size_t kNodes = 40;
  constexpr std::size_t kLost = 12;
  WorldOptions options;
  options.nodes = kNodes;
  World world(options, 1);
  world.start_all();
  const auto ready = [&] {
    std::size_t count = 0;
    for (const auto& [id, placement] : world.state()->placements)
      count += world.alive(placement.node) && placement.status.phase == Phase::Ready ? 1U : 0U;
    return count;
  };
  ASSERT_TRUE(
      world.run_until([&] { return world.state() && world.state()->nodes.size() == kNodes; }, 15s));
  WorkloadSpec spec;
  spec.name = "web";
  spec.command = {"service"};
  spec.replicas = kNodes;
  world.write(world.coordinator(), PutWorkload{spec});
  world.run_for(20s);  // the gossip backoff from the start is over
  ASSERT_EQ(ready(), kNodes);
  const InstanceId before = world.state()->next_instance;
  // Among equal nodes, these would be chosen first because of their names.
  for (std::size_t i = 10; i < 10 + kLost; ++i) world.power_off("n" + std::to_string(i));
  ASSERT_TRUE(world.run_until([&] { return ready() == kNodes; }, 15s));
  EXPECT_EQ(world.state()->next_instance - before, kLost);
  EXPECT_EQ(world.violation(), "");
}

// The agent must not wait for gossip to find the master: gossip does not look for members that have
// left, and tries its seeds only every few seconds.
TEST(AllOthersLeft, AnAgentGetsWorkAsSoonAsItsMasterIsBack) {
  WorldOptions options;
  options.nodes = 2;
  options.masters = 1;
  for (const Duration away : {12s, 15s, 18s}) {
    World world(options, 1);
    world.start_all();
    world.run_for(5s);
    world.leave("n1");
    world.run_for(away);
    world.start("n1");
    ASSERT_TRUE(world.run_until([&] { return !world.coordinator().empty(); }, 5s));
    WorkloadSpec spec;
    spec.name = "web";
    spec.command = {"service"};
    spec.on_every_node = true;
    world.write("n1", PutWorkload{spec});
    const auto is_ready = [](const auto& entry) {
      return entry.second.node == "n2" && entry.second.status.phase == Phase::Ready;
    };
    EXPECT_TRUE(world.run_until(
        [&] {
          return std::any_of(world.state()->placements.begin(), world.state()->placements.end(),
                             is_ready);
        },
        2s));
    EXPECT_EQ(world.violation(), "");
  }
}

struct Busy : testing::Test {
  static constexpr std::size_t kNodes = 60;
  static constexpr std::size_t kPerNode = 4;

  void deploy(std::uint64_t seed) {
    WorldOptions options;
    options.nodes = kNodes;
    world.emplace(options, seed);
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] { return world->state() && world->state()->nodes.size() == kNodes; }, 15s));
    WorkloadSpec spec;
    spec.name = "web";
    spec.command = {"service"};
    spec.replicas = kNodes * kPerNode;
    world->write(world->coordinator(), PutWorkload{spec});
    world->run_for(20s);
    ASSERT_EQ(world->state()->placements.size(), spec.replicas);
  }
  // Returns the seconds until the coordinator has placed the first replacement.
  double time_to_place() {
    const Instant began = world->now();
    const InstanceId before = world->state()->next_instance;
    EXPECT_TRUE(world->run_until([&] { return world->state()->next_instance != before; }, 10s));
    return seconds(world->now() - began);
  }
  [[nodiscard]] std::size_t failures() const {
    std::size_t count = 0;
    for (const auto& [name, node] : world->state()->nodes) count += node.setbacks.size();
    return count;
  }
  std::optional<World> world;
};

// Gossip alone needs 1.3 s at this size.
TEST_F(Busy, TheWorkOfAKilledNodeIsPlacedAsFastAsInAClusterOfFive) {
  ASSERT_NO_FATAL_FAILURE(deploy(1));
  world->kill_node("n30");
  EXPECT_LE(time_to_place(), 0.9);
  EXPECT_EQ(world->violation(), "");
}

TEST_F(Busy, AnAgentThatStallsForASecondKeepsItsWork) {
  ASSERT_NO_FATAL_FAILURE(deploy(1));
  for (const char* name : {"n20", "n30", "n40", "n50"}) {
    world->freeze(name);
    world->run_for(1200ms);
    world->thaw(name);
    world->run_for(3s);
  }
  EXPECT_EQ(failures(), 0U);
}

// Witnesses are the agents that the coordinator asks to ping a silent node
// (docs/dev/membership.md). They do not affect gossip, so only their own verdicts can add false
// failures.
struct NoNodeDies : Busy, testing::WithParamInterface<std::uint64_t> {
  void expect_no_verdict_of_witnesses(Duration time) {
    for (const Instant end = world->now() + time; world->now() < end;) {
      world->run_for(100ms);
      const auto state = world->state();
      if (state == nullptr) continue;
      for (const EventRecord& event : state->events) {
        if (event.kind != "node-failed") continue;
        ASSERT_EQ(event.text().find("witnesses"), std::string::npos) << event.text();
      }
    }
  }
};

TEST_P(NoNodeDies, WhilePacketsAreLost) {
  ASSERT_NO_FATAL_FAILURE(deploy(GetParam()));
  for (const unsigned percent : {5U, 15U, 30U}) {
    LinkQuality lossy;
    lossy.loss_percent = percent;
    world->network().set_quality(lossy);
    ASSERT_NO_FATAL_FAILURE(expect_no_verdict_of_witnesses(10s));
  }
}

TEST_P(NoNodeDies, WhileAgentsLackCpuTime) {
  ASSERT_NO_FATAL_FAILURE(deploy(GetParam()));
  for (const Duration cost : {5ms, 30ms, 150ms}) {
    for (std::size_t i = 4; i <= kNodes; i += 2) world->slow("n" + std::to_string(i), cost);
    ASSERT_NO_FATAL_FAILURE(expect_no_verdict_of_witnesses(10s));
  }
}

TEST_P(NoNodeDies, WhileAllStartAtOnceOnBusyMachines) {
  WorldOptions options;
  options.nodes = kNodes;
  options.link.loss_percent = 5;
  world.emplace(options, GetParam());
  world->start_all();
  for (const NodeName& name : world->names()) world->slow(name, name.size() == 2 ? 200us : 5ms);
  ASSERT_NO_FATAL_FAILURE(expect_no_verdict_of_witnesses(20s));
  EXPECT_EQ(world->state()->nodes.size(), kNodes);
}

INSTANTIATE_TEST_SUITE_P(Seeds, NoNodeDies, testing::Values(1, 2));

TEST_F(Busy, ALostRackFailsInOneDecisionAndEachInstanceIsPlacedOnce) {
  constexpr std::size_t kRack = 12;
  ASSERT_NO_FATAL_FAILURE(deploy(1));
  const InstanceId before = world->state()->next_instance;
  for (std::size_t i = 10; i < 10 + kRack; ++i) world->power_off("n" + std::to_string(i));
  EXPECT_LE(time_to_place(), 2.0);
  world->run_for(5s);
  std::set<WallTime> verdicts;
  for (const auto& [name, node] : world->state()->nodes) {
    if (node.state == NodeState::Failed) verdicts.insert(node.since);
  }
  EXPECT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(world->state()->next_instance - before, kRack * kPerNode);
  EXPECT_EQ(world->violation(), "");
}

TEST_F(Busy, HardlyAnyWorkMovesBeforeTheBrakeEngages) {
  constexpr std::size_t kLost = kNodes * 45 / 100;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    ASSERT_NO_FATAL_FAILURE(deploy(seed));
    const InstanceId before = world->state()->next_instance;
    for (std::size_t i = 10; i < 10 + kLost; ++i) world->power_off("n" + std::to_string(i));
    ASSERT_TRUE(world->run_until([&] { return world->state() && world->state()->brake; }, 30s));
    EXPECT_LE(world->state()->next_instance - before, kLost * kPerNode / 20) << "seed " << seed;
    EXPECT_EQ(world->violation(), "");
  }
}

}  // namespace
}  // namespace muster::sim
