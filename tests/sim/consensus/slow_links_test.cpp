// Tests large writes on links of 10 Mbit/s and 50 ms, while an exclusive workload runs that cannot
// be paused.
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct SlowLinks : testing::Test {
  void TearDown() override { EXPECT_EQ(world->violation(), ""); }
  void form(std::uint64_t seed) {
    WorldOptions options;
    options.link.latency = 25ms;
    options.link.bits_per_second = 10'000'000;
    world = std::make_unique<World>(options, seed);
    for (const NodeName& name : world->names())
      world->configure(name).info.takes_workloads = !world->configure(name).info.master;
    world->start_all();
    ASSERT_TRUE(
        world->run_until([&] { return world->state() && world->state()->nodes.size() == 5; }, 15s));
    WorkloadSpec spec;
    spec.name = "db";
    spec.command = {"stubborn"};
    spec.exclusive = true;
    spec.never_pauses = true;
    ASSERT_TRUE(is_done(world->write(world->coordinator(), PutWorkload{spec}), 2s));
    ASSERT_TRUE(world->run_until([&] { return !world->processes("db").empty(); }, 15s));
    world->run_for(3s);
    before = continuity();
  }
  [[nodiscard]] std::pair<raft::Term, std::int64_t> continuity() const {
    const NodeName coordinator = world->coordinator();
    if (coordinator.empty() || world->processes("db").empty()) return {};
    return {world->node(coordinator).master()->term(), world->processes("db").front().pid};
  }
  bool is_done(std::uint64_t request, Duration within) const {
    return world->run_until([&] { return world->write_result(request).has_value(); }, within) &&
           world->write_result(request)->has_value();
  }
  std::uint64_t put(const std::string& key, std::size_t bytes) const {
    return world->write(world->coordinator(),
                        PutKey{key, std::make_shared<const std::string>(bytes, 'v')});
  }
  [[nodiscard]] NodeName follower() const { return world->coordinator() == "n1" ? "n2" : "n1"; }
  [[nodiscard]] std::size_t keys_at(const NodeName& master) const {
    return world->node(master).master()->state().kv.size();
  }

  std::unique_ptr<World> world;
  std::pair<raft::Term, std::int64_t> before;
};

TEST_F(SlowLinks, SmallWritesOvertakeLargeOnes) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    form(seed);
    std::uint64_t last = 0;
    for (int i = 0; i < 16; ++i) last = put("large" + std::to_string(i), 500'000);
    world->run_for(2s);
    EXPECT_TRUE(is_done(put("small", 10), 700ms)) << seed;
    EXPECT_TRUE(is_done(last, 20s)) << seed;
    EXPECT_EQ(continuity(), before) << seed;
    EXPECT_EQ(world->violation(), "") << seed;
  }
}

TEST_F(SlowLinks, AMasterThatWasAwayCatchesUpWithoutAnElection) {
  form(1);
  const NodeName away = follower();
  world->kill_agent(away);
  std::uint64_t last = 0;
  for (int i = 0; i < 14; ++i) last = put("large" + std::to_string(i), 500'000);
  ASSERT_TRUE(is_done(last, 20s));
  world->start(away);
  // Sending 7 MB once takes 5.8 s.
  EXPECT_TRUE(world->run_until([&] { return keys_at(away) == 14; }, 9s));
  EXPECT_EQ(continuity(), before);
}

TEST_F(SlowLinks, ACommandThatLosesItsCoordinatorHalfWayIsAppliedFullyOrNotAtAll) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    form(seed);
    const NodeName first = world->coordinator();
    put("interrupted", 500'000);
    world->run_for(200ms * seed);
    world->kill_agent(first);
    ASSERT_TRUE(world->run_until([&] { return !world->coordinator().empty(); }, 5s));
    EXPECT_TRUE(is_done(put("next", 400'000), 5s));
    world->start(first);
    world->run_for(5s);
    const auto state = world->state();
    EXPECT_EQ(keys_at(first), state->kv.size());
    for (const auto& [key, entry] : state->kv)
      EXPECT_EQ(entry.value->size(), key == "next" ? 400'000U : 500'000U);
    EXPECT_EQ(world->state_on_disk(first).kv.size(), state->kv.size());
    EXPECT_EQ(world->violation(), "") << seed;
  }
}

TEST_F(SlowLinks, AFollowerWhosePathDropsLargePacketsDeposesNobody) {
  form(1);
  const NodeName behind = follower();
  LinkQuality narrow = world->network().quality();
  narrow.packet_bytes_max = 1400;
  for (HostId from = 0; from < 3; ++from)
    world->network().set_quality(from, behind == "n1" ? 0 : 1, narrow);
  EXPECT_TRUE(is_done(put("large", 500'000), 5s));
  world->run_for(10s);
  EXPECT_EQ(keys_at(behind), 0U);
  EXPECT_EQ(continuity(), before);
}

}  // namespace
}  // namespace muster::sim
