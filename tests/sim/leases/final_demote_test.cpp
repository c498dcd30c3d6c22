// Tests that demote runs after every end of an active member, and that its successor waits for it.
#include <algorithm>
#include <set>

#include "leased_fixture.h"

namespace muster::sim {
namespace {

// promote mounts a shared disk, and demote unmounts it unless the disk is busy on that node.
struct FinalDemotes : Leased {
  static WorkloadSpec pair() {
    WorkloadSpec spec = group();
    spec.stop_grace.reset();
    spec.restart = {};
    return spec;
  }
  void begin(const WorkloadSpec& spec, std::uint64_t seed = 1) {
    form(seed);
    mounted.clear();
    busy.clear();
    world->runs_hook = [this](const NodeName& node, const agent::RunHook& order) {
      if (node == without_disk) return false;
      if (order.hook == agent::Hook::Promote) {
        mounted.insert(node);
        most_mounted = std::max(most_mounted, mounted.size());
        return true;
      }
      const bool has_ended = order.env.contains("MUSTER_PROCESS_ENDED");
      EXPECT_EQ(has_ended, order.hook != agent::Hook::Demote);
      if (node != busy) mounted.erase(node);
      return node != busy;
    };
    run(spec);
    first = serving();
  }
  [[nodiscard]] bool pages() const {
    return std::ranges::any_of(world->state()->alerts, [](const auto& one) {
      return !one.second.over && text_in(one.second.labels, "alertname") == "OnReleaseFailed";
    });
  }

  NodeName first;
  NodeName busy;
  NodeName without_disk;
  std::set<NodeName> mounted;
  std::size_t most_mounted = 0;
};

TEST_F(FinalDemotes, ACrashedMemberIsDemotedBeforeAnotherIsPromoted) {
  begin(pair());
  world->kill_process(first, pid_on(first));
  EXPECT_TRUE(world->run_until([&] { return !serving().empty(); }, 1s));
  world->run_for(10s);
  EXPECT_EQ(mounted, std::set{serving()});
  EXPECT_EQ(most_mounted, 1U);
  EXPECT_FALSE(pages());
}

// The member that has crashed may have lost its data, which the standby would then copy.
TEST_F(FinalDemotes, AfterAFailureTheStandbyWaitsAndPages) {
  begin(pair());
  busy = first;
  world->kill_process(first, pid_on(first));
  EXPECT_TRUE(world->run_until([&] { return pages(); }, 5s));
  EXPECT_FALSE(world->run_until([&] { return !serving().empty(); }, 3min));
  busy.clear();
  ASSERT_TRUE(world->run_until([&] { return !serving().empty(); }, 7s));
  EXPECT_NE(serving(), first);
  EXPECT_EQ(most_mounted, 1U);
}

TEST_F(FinalDemotes, AHookThatNeedsTheProcessAndTheNetworkSucceedsWithTheNextProcess) {
  begin(pair());
  world->runs_hook = [this](const NodeName& node, const agent::RunHook& order) {
    return order.hook != agent::Hook::LateDemote && !world->processes_on(node).empty();
  };
  world->kill_process(first, pid_on(first));
  ASSERT_TRUE(world->run_until([&] { return !serving().empty(); }, 4s));
  EXPECT_NE(serving(), first);
  world->run_for(10s);
  EXPECT_FALSE(pages());
}

TEST_F(FinalDemotes, WithAwaitReleaseAFailureKeepsTheGroupOnItsNodeAndPages) {
  WorkloadSpec spec = pair();
  spec.await_release = true;
  begin(spec);
  busy = first;
  world->kill_process(first, pid_on(first));
  EXPECT_TRUE(world->run_until([&] { return pages(); }, 5s));
  world->run_for(1min);
  EXPECT_EQ(serving(), first);
  EXPECT_EQ(most_mounted, 1U);
}

TEST_F(FinalDemotes, AMemberThatCannotBePromotedHoldsNobodyBack) {
  begin(pair());
  without_disk = "n5";
  ASSERT_TRUE(ask(SwitchOver{"db", "n5"}));
  world->run_for(4s);  // its program ignores SIGTERM, and is killed after a lease
  EXPECT_EQ(mounted, std::set{serving()});
  world->run_for(30s);
  EXPECT_EQ(mounted, std::set{serving()});
}

TEST_F(FinalDemotes, TheNextAgentDemotesAMemberThatEndedWithoutOne) {
  begin(pair());
  world->restart(first);
  world->run_for(200ms);
  world->kill_process(first, pid_on(first));
  world->start(first);
  world->run_for(15s);
  EXPECT_EQ(mounted, std::set{serving()});
  EXPECT_EQ(most_mounted, 1U);
}

TEST_F(FinalDemotes, AMemberThatWasCutOffIsDemotedAndItsSuccessorStays) {
  begin(pair());
  world->partition({first});
  ASSERT_TRUE(world->run_until([&] { return mounted.size() == 2; }, 10s));
  world->heal();
  world->run_for(1min);
  EXPECT_NE(serving(), first);
  EXPECT_EQ(mounted, std::set{serving()});
  EXPECT_FALSE(pages());
}

// The program ignores SIGTERM, and has the default time to stop.
TEST_F(FinalDemotes, NeitherTheWaitNorTheTimeToStopDelaysAFailoverOffADeadNode) {
  WorkloadSpec hasty = pair();
  hasty.await_release = false;
  hasty.stop_grace = 300ms;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    for (const auto fault : {&World::power_off, &World::kill_node, &World::freeze}) {
      const auto time_of = [&](const WorkloadSpec& spec) {
        begin(spec, seed);
        const Instant began = world->now();
        ((*world).*fault)(first);
        EXPECT_TRUE(world->run_until([&] { return mounted.size() == 2; }, 30s));
        return world->now() - began;
      };
      const Duration best = time_of(hasty);
      EXPECT_LE(time_of(pair()), best + 100ms) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace muster::sim
