// Tests the escalation ladder of an instance that fails on every node: it is restarted, moved, and
// finally given up. Agents and coordinators are killed on each rung of that ladder.
#include "base/model/restart_escalation.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kAttempts = 2;
constexpr std::uint32_t kMoves = 2;

enum class Rung { Backoff, GivenUpThere, Moved, Backoff2, GivenUpEverywhere };
constexpr Rung kRungs[] = {Rung::Backoff, Rung::GivenUpThere, Rung::Moved, Rung::Backoff2,
                           Rung::GivenUpEverywhere};

struct Ladder : testing::Test {
  void form(std::uint64_t seed) {
    world = std::make_unique<World>(WorldOptions{}, seed);
    seen.clear();
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] { return world->state() && world->state()->nodes.size() == WorldOptions{}.nodes; },
        15s));
    WorkloadSpec web;
    web.name = "web";
    web.command = {"web"};
    web.data = DataKind::None;
    web.restart = {RestartWhen::Always, 200ms, 400ms, kAttempts, Duration{0}, kMoves};
    const std::uint64_t request = world->write("n1", PutWorkload{web});
    ASSERT_TRUE(world->run_until([&] { return world->write_result(request).has_value(); }, 5s));
    ASSERT_TRUE(world->write_result(request)->has_value());
    crash_all();
  }
  // Kills every process about 30 ms after its start.
  void crash_all() {
    for (const NodeName& name : world->names()) {
      std::set<std::int64_t> old;
      for (const auto& [pid, process] : world->processes_on(name)) {
        if (world->now() - process.started >= 30ms) old.insert(pid);
      }
      for (const std::int64_t pid : old) world->kill_process(name, pid);
    }
    world->at(world->now() + 10ms, [this] { crash_all(); });
  }
  // Checks the invariants in the masters' committed state.
  void check_invariants() {
    const auto state = world->state();
    if (!state) return;
    bool wanted = false;
    for (const auto& [id, placement] : state->placements) {
      wanted = wanted || placement.wanted == Wanted::Run;
      EXPECT_LE(placement.given_up_on.size(), kMoves);
      if (!seen.emplace(id, placement.given_up_on.size()).second || placement.given_up_on.empty())
        continue;
      const auto before = seen.find(placement.replaces);
      const bool moved = before != seen.end() && placement.given_up_on.size() > before->second;
      EXPECT_TRUE(!moved || moves.insert(placement.replaces).second) << "two moves for one death";
    }
    EXPECT_TRUE(wanted || seen.empty()) << "the instance is lost";
  }
  [[nodiscard]] bool reached(Rung rung) const {
    for (const NodeName& name : world->names()) {
      if (!world->alive(name)) continue;
      for (const auto& [id, instance] : world->node(name).supervisor().instances()) {
        const InstanceStatus& status = instance.status();
        if (rung == Rung::Backoff && status.phase == Phase::Backoff) return true;
        if (rung == Rung::GivenUpThere && status.phase == Phase::Done) return true;
      }
    }
    const auto state = world->state();
    if (!state) return false;
    return std::any_of(state->placements.begin(), state->placements.end(), [&](const auto& one) {
      const Placement& placement = one.second;
      if (rung == Rung::GivenUpEverywhere)
        return given_up(*state, placement) == GivenUp::Everywhere;
      if (placement.given_up_on.empty()) return false;
      return rung == Rung::Moved ||
             (rung == Rung::Backoff2 && placement.status.phase == Phase::Backoff);
    });
  }
  bool climb_to(Rung rung) {
    return world->run_until(
        [&] {
          check_invariants();
          return reached(rung);
        },
        60s);
  }
  // Returns the node of the current instance, according to the masters.
  [[nodiscard]] NodeName holder() const {
    const auto state = world->state();
    for (const auto& [id, placement] : state->placements) {
      if (placement.wanted == Wanted::Run && !placement.lost) return placement.node;
    }
    return {};
  }
  void expect_given_up() {
    ASSERT_TRUE(climb_to(Rung::GivenUpEverywhere));
    for (int slice = 0; slice < 100; ++slice) {  // nothing may start again afterwards
      world->run_for(100ms);
      check_invariants();
    }
    const auto state = world->state();
    ASSERT_TRUE(state);
    std::size_t wanted_count = 0;
    for (const auto& [id, placement] : state->placements) {
      if (placement.wanted != Wanted::Run) continue;
      ++wanted_count;
      EXPECT_EQ(given_up(*state, placement), GivenUp::Everywhere);
      EXPECT_EQ(placement.given_up_on.size(), kMoves);
      const std::set<NodeName> nodes(placement.given_up_on.begin(), placement.given_up_on.end());
      EXPECT_EQ(nodes.size(), kMoves) << "it went back to where it had failed";
      EXPECT_FALSE(nodes.contains(placement.node));
    }
    EXPECT_EQ(wanted_count, 1U);
    EXPECT_TRUE(world->processes("web").empty());
    EXPECT_EQ(world->violation(), "");
  }

  std::unique_ptr<World> world;
  // For each instance: on how many nodes its predecessors had been given up when it was placed.
  std::map<InstanceId, std::size_t> seen;
  std::set<InstanceId> moves;  // instances that were moved
};

TEST_F(Ladder, AnInstanceThatFailsEverywhereIsMovedUpToItsLimitAndThenGivenUp) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    SCOPED_TRACE(seed);
    moves.clear();
    form(seed);
    expect_given_up();
    EXPECT_EQ(moves.size(), kMoves);
    EXPECT_EQ(seen.size(), 1 + kMoves);
  }
}

// Each case runs twice: the agent is down for less time than failure detection needs, and for
// longer.
TEST_F(Ladder, KillingAnAgentOnAnyRungNeitherRepeatsAMoveNorLosesTheInstance) {
  std::uint64_t seed = 100;
  for (const Rung rung : kRungs) {
    for (const bool coordinator : {false, true}) {
      for (const Duration away : {Duration(200ms), Duration(5s)}) {
        SCOPED_TRACE("seed " + std::to_string(++seed) + ", rung " +
                     std::to_string(static_cast<int>(rung)) +
                     (coordinator ? ", the coordinator" : ", the agent"));
        moves.clear();
        form(seed);
        ASSERT_TRUE(climb_to(rung));
        const NodeName victim = coordinator ? world->coordinator() : holder();
        ASSERT_FALSE(victim.empty());
        world->kill_agent(victim);
        world->at(world->now() + away, [&, victim] { world->start(victim); });
        world->run_for(away);
        expect_given_up();
        EXPECT_LE(moves.size(), kMoves);
      }
    }
  }
}

TEST_F(Ladder, AManualRestartStartsAtTheFirstRung) {
  form(7);
  ASSERT_TRUE(climb_to(Rung::GivenUpEverywhere));
  world->write("n2", RestartWorkload{"web"});
  ASSERT_TRUE(world->run_until([&] { return !reached(Rung::GivenUpEverywhere); }, 5s));
  moves.clear();
  expect_given_up();
  EXPECT_EQ(moves.size(), kMoves);
}

// A start takes 300 ms, and so does each hook.
TEST(Hooks, KillingTheAgentAtAnyMomentOfAStartLeavesOneReadyProcess) {
  for (Duration moment{0}; moment < 1s; moment += 50ms) {
    SCOPED_TRACE(std::to_string(moment / 1ms) + " ms");
    WorldOptions options;
    options.nodes = 3;
    options.exec = 300ms;
    World world(options, 9);
    world.start_all();
    const auto placement = [&]() -> const Placement* {
      const auto state = world.state();
      return state && !state->placements.empty() ? &state->placements.begin()->second : nullptr;
    };
    ASSERT_TRUE(world.run_until(
        [&] { return world.state() && world.state()->nodes.size() == options.nodes; }, 15s));
    WorkloadSpec web;
    web.name = "web";
    web.command = {"web"};
    web.port = 8080;
    web.post_start = {"seed"};
    web.pre_stop = {"drain"};
    web.readiness.emplace().period = 100ms;
    world.write("n1", PutWorkload{web});
    ASSERT_TRUE(world.run_until([&] { return placement() != nullptr; }, 5s));
    const NodeName node = placement()->node;
    world.run_for(moment);
    world.kill_agent(node);
    world.run_for(200ms);
    world.start(node);
    EXPECT_TRUE(world.run_until(
        [&] { return placement() != nullptr && placement()->status.phase == Phase::Ready; }, 15s));
    EXPECT_EQ(world.processes("web").size(), 1U);
    world.write("n2", StopWorkload{"web"});
    EXPECT_TRUE(world.run_until([&] { return world.processes("web").empty(); }, 5s));
    EXPECT_EQ(world.violation(), "");
  }
}

}  // namespace
}  // namespace muster::sim
