// Tests that a coordinator with a slow disk hands over only to a master whose disk is faster. Runs
// production Nodes in virtual time.
#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct SlowDisks : testing::Test {
  void form(std::uint64_t seed) {
    WorldOptions options;
    options.nodes = options.masters = seed % 4 == 0 ? 5 : 3;
    world = std::make_unique<World>(options, seed);
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] { return world->state() && world->state()->nodes.size() == options.nodes; }, 15s));
    world->run_for(3s);
    first = world->coordinator();
  }
  [[nodiscard]] raft::Term term() const { return world->view(first)->master->term; }
  // For a minute, each disk stands still for 1 to 4 s and then works for `gap`, again and again. A
  // client writes every 3 s.
  void stall(const std::vector<NodeName>& names, Duration gap, std::uint64_t seed) {
    constexpr Duration kStep = 50ms;
    Rng rng(seed);
    std::map<NodeName, Instant> works_at;
    for (Duration time{}; time < 1min; time += kStep) {
      for (const NodeName& name : names) {
        const auto [entry, is_new] = works_at.try_emplace(name);
        if (is_new || world->now() >= entry->second + gap)
          entry->second = world->now() + 1s + rng.below(Duration(3s));
        world->set_disk(name, {.fsync = std::max<Duration>(entry->second - world->now(), 1ms)});
      }
      if (time % 3s == Duration{}) world->write(first, MaintainNode{"n1", Maintenance::Cordoned});
      world->run_for(kStep);
    }
  }

  std::unique_ptr<World> world;
  NodeName first;  // the coordinator
};

TEST_F(SlowDisks, OnAllMastersCauseNoElection) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    form(seed);
    const raft::Term before = term();
    stall(world->names(), 300ms * (1 + seed % 3), seed);
    EXPECT_EQ(world->coordinator(), first);
    EXPECT_EQ(term(), before);
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(SlowDisks, OnlyOnTheCoordinatorCauseOneHandOver) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    form(seed);
    const raft::Term before = term();
    stall({first}, 300ms, seed);
    EXPECT_NE(world->coordinator(), first);
    EXPECT_EQ(term(), before + 1);
    EXPECT_EQ(world->violation(), "");
  }
}

}  // namespace
}  // namespace muster::sim
