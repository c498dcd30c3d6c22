// Tests that an instance is fenced only while another node could take it over.
#include "base/model/instance_index.h"
#include "leased_fixture.h"

namespace muster::sim {
namespace {

struct Unfenced : Leased {
  static WorkloadSpec pinned() {
    WorkloadSpec spec = exclusive();
    spec.constraints = {{"disk", true, "db"}};
    return spec;
  }
  void begin(const WorkloadSpec& spec) {
    form();
    ASSERT_TRUE(ask(MarkNode{"n4", {{"disk", "db"}}}));
    run(spec);
    home = serving();
    pid = pid_on(home);
  }
  [[nodiscard]] bool is_served_for(Duration time) {
    const auto has_changed = [&] {
      return serving() != home || pid_on(home) != pid ||
             world->processes_on(home).begin()->second.paused_since != kNever;
    };
    return !world->run_until(has_changed, time);
  }

  NodeName home;
  std::int64_t pid = 0;
};

TEST_F(Unfenced, AnInstanceWithoutAPossibleSuccessorOutlivesTheMasters) {
  WorkloadSpec local = exclusive();
  local.data = DataKind::Local;
  for (const WorkloadSpec& spec : {pinned(), local}) {
    for (const bool is_in_order : {false, true}) {
      begin(spec);
      for (const char* master : {"n1", "n2"})
        is_in_order ? world->leave(master) : world->power_off(master);
      EXPECT_TRUE(is_served_for(2min));
      for (const char* master : {"n1", "n2"}) world->start(master);
      EXPECT_TRUE(is_served_for(30s));
      EXPECT_EQ(world->violation(), "");
    }
  }
}

TEST_F(Unfenced, ItOutlivesItsAgentAlsoWithoutAQuorum) {
  begin(pinned());
  world->partition({home});
  world->kill_agent(home);
  world->run_for(1min);
  world->start(home);
  world->run_for(3s);
  EXPECT_TRUE(is_served_for(1min));
}

TEST_F(Unfenced, ItFailsOverOnceAnotherNodeCanTakeIt) {
  begin(pinned());
  ASSERT_TRUE(ask(MarkNode{"n5", {{"disk", "db"}}}));
  EXPECT_TRUE(is_served_for(1s));
  world->partition({home});
  EXPECT_TRUE(moves_from(home, 2600ms));
}

TEST_F(Unfenced, ANodeThatAppearsDuringASilenceWaitsForTheConfirmation) {
  begin(pinned());
  world->partition({home});
  world->run_for(5s);
  ASSERT_TRUE(ask(MarkNode{"n5", {{"disk", "db"}}}));
  EXPECT_TRUE(is_served_for(2min));
  EXPECT_TRUE(world->processes_on("n5").empty());
  world->heal();
  EXPECT_TRUE(is_served_for(30s));
}

TEST_F(Unfenced, AWorkloadThatIsAppliedAgainWaitsUntilTheSilentNodeIsForgotten) {
  begin(pinned());
  world->partition({home});
  world->run_for(5s);
  ASSERT_TRUE(ask(StopWorkload{"db"}));
  ASSERT_TRUE(ask(PutWorkload{exclusive()}));
  EXPECT_TRUE(is_served_for(1min));
  world->power_off(home);
  ASSERT_TRUE(ask(ForgetNode{home}));
  EXPECT_TRUE(moves_from(home, 10s));
}

TEST_F(Unfenced, AnotherWorkloadWaitsForItsFloatingIp) {
  for (const bool is_deleted : {false, true}) {
    WorkloadSpec spec = pinned();
    begin(spec);
    world->partition({home});
    world->run_for(5s);
    spec.floating_address->ip = "10.9.0.77/24";
    ASSERT_TRUE(is_deleted ? ask(StopWorkload{"db"}) : ask(PutWorkload{spec}));
    WorkloadSpec other = exclusive();
    other.name = "other";
    ASSERT_TRUE(ask(PutWorkload{other}));
    EXPECT_FALSE(world->run_until([&] { return !world->processes("other").empty(); }, 1min));
    world->heal();
    EXPECT_TRUE(world->run_until([&] { return !world->processes("other").empty(); }, 30s));
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Unfenced, AnInstanceThatARestoreDoesNotAdoptIsFencedAgain) {
  WorkloadSpec spec = pinned();
  begin(spec);
  const ClusterState snapshot = *world->state();
  spec.constraints = {{"node", true, "n5"}};
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(1min);
  ASSERT_EQ(serving(), "n5");
  world->exits_after = [](const WorkloadSpec&) { return Duration(1min); };
  for (const char* master : {"n1", "n2", "n3"}) world->power_off(master);
  world->refound_cluster("n1", snapshot);
  EXPECT_TRUE(world->run_until([&] { return serving() == home; }, 2min));
}

TEST_F(Unfenced, AReleaseAndARestartKeepAnExclusiveInstanceOnItsNode) {
  WorkloadSpec spec = exclusive();
  spec.affinity = {{"node", true, "n5"}};
  begin(spec);
  ASSERT_EQ(home, "n5");
  spec.affinity = {{"node", true, "n6"}};
  spec.command.emplace_back("--new");
  for (const CommandBody& change :
       {CommandBody(PutWorkload{spec}), CommandBody(RestartWorkload{"db"})}) {
    ASSERT_TRUE(ask(change));
    EXPECT_FALSE(moves_from(home, 20s));
    EXPECT_NE(std::exchange(pid, pid_on(home)), pid_on(home));
  }
}

TEST_F(Unfenced, TheNodeOfARunningInstanceGetsItsFirstLeaseOrRole) {
  for (WorkloadSpec next : {exclusive(), group()}) {
    form();
    WorkloadSpec plain = exclusive();
    plain.exclusive = false;
    plain.floating_address.reset();
    plain.affinity = {{"node", true, "n6"}};
    ASSERT_TRUE(ask(PutWorkload{plain}));
    world->run_for(10s);
    if (next.group) next.group->prefer.clear();
    run(next);
    EXPECT_EQ(serving(), "n6");
  }
}

}  // namespace
}  // namespace muster::sim
