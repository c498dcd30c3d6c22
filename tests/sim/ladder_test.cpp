// The ladder of a copy that fails wherever it runs, while agents and coordinators die on each rung.
#include "base/model/ladder.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "world.h"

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
    web.restart = {RestartWhen::Always, 200ms, 400ms, kAttempts, Duration{0}, kMoves};
    const std::uint64_t request = world->write("n1", PutWorkload{web});
    ASSERT_TRUE(world->run_until([&] { return world->write_result(request).has_value(); }, 5s));
    ASSERT_TRUE(world->write_result(request)->has_value());
    crash_all();
  }
  // No process of it lives for long.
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
  // What the masters have agreed on keeps the promises.
  void look() {
    const auto state = world->state();
    if (!state) return;
    bool wanted = false;
    for (const auto& [id, copy] : state->placements) {
      wanted = wanted || copy.wanted == Wanted::Run;
      EXPECT_LE(copy.given_up_on.size(), kMoves);
      if (!seen.emplace(id, copy.given_up_on.size()).second || copy.given_up_on.empty()) continue;
      const auto before = seen.find(copy.replaces);
      const bool moved = before != seen.end() && copy.given_up_on.size() > before->second;
      EXPECT_TRUE(!moved || moves.insert(copy.replaces).second) << "two moves for one death";
    }
    EXPECT_TRUE(wanted || seen.empty()) << "the copy is lost";
  }
  [[nodiscard]] bool reached(Rung rung) const {
    for (const NodeName& name : world->names()) {
      if (!world->alive(name)) continue;
      for (const auto& [id, copy] : world->node(name).supervisor().instances()) {
        const InstanceStatus& status = copy.status();
        if (rung == Rung::Backoff && status.phase == Phase::Backoff) return true;
        if (rung == Rung::GivenUpThere && status.phase == Phase::Done) return true;
      }
    }
    const auto state = world->state();
    if (!state) return false;
    return std::any_of(state->placements.begin(), state->placements.end(), [&](const auto& one) {
      const Placement& copy = one.second;
      if (rung == Rung::GivenUpEverywhere) return given_up(*state, copy) == GivenUp::Everywhere;
      if (copy.given_up_on.empty()) return false;
      return rung == Rung::Moved || (rung == Rung::Backoff2 && copy.status.phase == Phase::Backoff);
    });
  }
  bool climb_to(Rung rung) {
    return world->run_until(
        [&] {
          look();
          return reached(rung);
        },
        60s);
  }
  // The agent that has the copy on this rung, as the masters know it.
  [[nodiscard]] NodeName holder() const {
    const auto state = world->state();
    for (const auto& [id, copy] : state->placements) {
      if (copy.wanted == Wanted::Run && !copy.lost) return copy.node;
    }
    return {};
  }
  void expect_given_up() {
    ASSERT_TRUE(climb_to(Rung::GivenUpEverywhere));
    for (int slice = 0; slice < 100; ++slice) {  // and nobody begins anew
      world->run_for(100ms);
      look();
    }
    const auto state = world->state();
    ASSERT_TRUE(state);
    std::size_t copies = 0;
    for (const auto& [id, copy] : state->placements) {
      if (copy.wanted != Wanted::Run) continue;
      ++copies;
      EXPECT_EQ(given_up(*state, copy), GivenUp::Everywhere);
      EXPECT_EQ(copy.given_up_on.size(), kMoves);
      const std::set<NodeName> nodes(copy.given_up_on.begin(), copy.given_up_on.end());
      EXPECT_EQ(nodes.size(), kMoves) << "it went back to where it had failed";
      EXPECT_FALSE(nodes.contains(copy.node));
    }
    EXPECT_EQ(copies, 1U);
    EXPECT_TRUE(world->processes("web").empty());
    EXPECT_EQ(world->violation(), "");
  }

  std::unique_ptr<World> world;
  std::map<InstanceId, std::size_t> seen;  // how often it had been given up when it was placed
  std::set<InstanceId> moves;              // copies that were moved
};

TEST_F(Ladder, ACopyThatFailsEverywhereIsMovedAsOftenAsItMayAndThenGivenUp) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    SCOPED_TRACE(seed);
    moves.clear();
    form(seed);
    expect_given_up();
    EXPECT_EQ(moves.size(), kMoves);
    EXPECT_EQ(seen.size(), 1 + kMoves);
  }
}

// Shorter than it takes to be held failed, and longer.
TEST_F(Ladder, WhoeverDiesOnWhateverRungItIsMovedOnceForADeathAndNeverLost) {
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

TEST_F(Ladder, ARestartByHandBeginsAtItsFoot) {
  form(7);
  ASSERT_TRUE(climb_to(Rung::GivenUpEverywhere));
  world->write("n2", RestartWorkload{"web"});
  ASSERT_TRUE(world->run_until([&] { return !reached(Rung::GivenUpEverywhere); }, 5s));
  moves.clear();
  expect_given_up();
  EXPECT_EQ(moves.size(), kMoves);
}

// Starting takes 300 ms, and so does each hook.
TEST(Hooks, AnAgentThatDiesAtAnyMomentOfAStartLeavesACopyThatGetsReadyOnce) {
  for (Duration moment{0}; moment < 1s; moment += 50ms) {
    SCOPED_TRACE(std::to_string(moment / 1ms) + " ms");
    WorldOptions options;
    options.nodes = 3;
    options.exec = 300ms;
    World world(options, 9);
    world.start_all();
    const auto copy = [&]() -> const Placement* {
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
    ASSERT_TRUE(world.run_until([&] { return copy() != nullptr; }, 5s));
    const NodeName node = copy()->node;
    world.run_for(moment);
    world.kill_agent(node);
    world.run_for(200ms);
    world.start(node);
    EXPECT_TRUE(world.run_until(
        [&] { return copy() != nullptr && copy()->status.phase == Phase::Ready; }, 15s));
    EXPECT_EQ(world.processes("web").size(), 1U);
    world.write("n2", StopWorkload{"web"});
    EXPECT_TRUE(world.run_until([&] { return world.processes("web").empty(); }, 5s));
    EXPECT_EQ(world.violation(), "");
  }
}

}  // namespace
}  // namespace muster::sim
