// Tests that a planned stop waits for every node that sends traffic. Runs production Nodes in
// virtual time.
#include <set>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

// The masters are n1 to n3, the load balancers n4 and n5, and the instances run on n6.
struct Drains : testing::Test {
  static WorldOptions options() {
    WorldOptions options;
    options.nodes = 6;
    return options;
  }

  void SetUp() override {
    for (const NodeName& name : world.names()) {
      NodeInfo& info = world.configure(name).info;
      info.state_version = kStateVersion;
      info.takes_workloads = name == "n6";
      info.has_router = name == "n4" || name == "n5";
    }
    world.has_request_to = [this](const NodeName& from, InstanceId) { return busy.contains(from); };
    world.start_all();
    ASSERT_TRUE(
        world.run_until([&] { return world.state() && world.state()->nodes.size() == 6; }, 15s));
    WorkloadSpec spec;
    spec.name = "web";
    spec.command = {"service"};
    spec.replicas = 2;
    spec.auto_port = true;
    spec.stop_grace = 120s;
    spec.service.emplace().routes = {{"shop.example", "/"}};
    world.write(world.coordinator(), PutWorkload{spec});
    world.run_for(20s);
    ASSERT_EQ(world.processes("web").size(), 2U);
  }
  void TearDown() override { EXPECT_EQ(world.violation(), ""); }

  void scale_down() { world.write(world.coordinator(), ScaleWorkload{"web", 1}); }
  bool stops_within(Duration time) {
    return world.run_until([&] { return world.processes("web").size() < 2; }, time);
  }

  World world{options(), 1};
  std::set<NodeName> busy;
};

TEST_F(Drains, WithoutRequestsAStopTakesOnlyTheDrainTime) {
  scale_down();
  EXPECT_FALSE(stops_within(2s));
  EXPECT_TRUE(stops_within(1s));
}

TEST_F(Drains, EveryLoadBalancerIsWaitedFor) {
  busy = {"n4", "n5"};
  scale_down();
  EXPECT_FALSE(stops_within(20s));
  busy.erase("n4");
  EXPECT_FALSE(stops_within(20s));
  busy.clear();
  EXPECT_TRUE(stops_within(1s));
}

TEST_F(Drains, TheGracePeriodBoundsTheWait) {
  busy = {"n4"};
  scale_down();
  EXPECT_FALSE(stops_within(119s));
  EXPECT_TRUE(stops_within(3s));
}

TEST_F(Drains, AFailedLoadBalancerIsNotWaitedFor) {
  busy = {"n4"};
  scale_down();
  EXPECT_FALSE(stops_within(10s));
  world.power_off("n4");
  EXPECT_TRUE(stops_within(20s));
}

TEST_F(Drains, TheWaitSurvivesANewCoordinatorAndARestartOfTheLoadBalancersAgent) {
  busy = {"n4"};
  scale_down();
  EXPECT_FALSE(stops_within(5s));
  world.power_off(world.coordinator());
  EXPECT_FALSE(stops_within(20s));
  world.kill_agent("n4");
  world.start("n4");
  EXPECT_FALSE(stops_within(20s));
  busy.clear();
  EXPECT_TRUE(stops_within(1s));
}

TEST_F(Drains, WithoutAQuorumNoConfirmationIsExpected) {
  busy = {"n4"};
  scale_down();
  EXPECT_FALSE(stops_within(5s));
  for (const char* master : {"n1", "n2", "n3"}) world.power_off(master);
  EXPECT_TRUE(stops_within(20s));
}

TEST_F(Drains, ANodeThatLeavesWaitsForItsRequests) {
  busy = {"n5"};
  world.leave("n6");
  EXPECT_FALSE(stops_within(30s));
  busy.clear();
  EXPECT_TRUE(world.run_until([&] { return !world.alive("n6"); }, 5s));
}

}  // namespace
}  // namespace muster::sim
