// Tests instances that other nodes cannot reach, with default settings. Runs production Nodes in
// virtual time.
#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "base/model/instance_index.h"
#include "base/rng.h"
#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct Reach : testing::Test {
  static WorldOptions options() {
    WorldOptions options;
    options.nodes = 8;
    return options;
  }

  // The first instance starts on n4. The workers are n4 to n8.
  void place(std::uint32_t replicas, bool exclusive = false) {
    for (const NodeName& name : world.names()) {
      NodeInfo& info = world.configure(name).info;
      info.takes_workloads = !info.master;
      info.state_version = kStateVersion;
      nodes_by_host[info.rpc.host] = name;
    }
    world.misses = [this](const NodeName& from, const std::string& host) {
      ++probes;
      return from == blind || rng.chance(loss_percent[nodes_by_host[host]]);
    };
    world.start_all();
    ASSERT_TRUE(
        world.run_until([&] { return world.state() && world.state()->nodes.size() == 8; }, 15s));
    spec.name = "web";
    spec.command = {"service"};
    spec.replicas = replicas;
    spec.exclusive = exclusive;
    spec.port = 8080;
    spec.affinity = {{"node", true, "n4"}};
    if (!spec.readiness) spec.readiness.emplace().kind = ProbeKind::Http;
    world.write(world.coordinator(), PutWorkload{spec});
    world.run_for(20s);
    ASSERT_EQ(ready().size(), replicas);
    ASSERT_TRUE(ready().contains("n4"));
    placed = world.state()->next_instance;
  }
  void TearDown() override { EXPECT_EQ(world.violation(), ""); }

  std::set<NodeName> ready() {
    std::set<NodeName> nodes;
    const auto state = world.state();
    for (const Placement* one : state ? placements_of(*state, "web") : Placements()) {
      if (one->status.phase == Phase::Ready && !one->lost) nodes.insert(one->node);
    }
    return nodes;
  }
  bool stays_ready(Duration time) {
    const std::set<NodeName> before = ready();
    for (Duration passed{}; passed < time && ready() == before; passed += 1s) world.run_for(1s);
    return ready() == before;
  }
  bool fires() {
    return std::ranges::any_of(world.state()->alerts, [](const auto& one) {
      return !one.second.over && one.second.labels.at("alertname") == "EndpointUnreachable";
    });
  }
  void block_all() {
    for (const NodeName& name : world.names()) loss_percent[name] = 100;
  }

  World world{options(), 1};
  WorkloadSpec spec;
  Rng rng{1};
  std::map<std::string, NodeName> nodes_by_host;
  std::map<NodeName, unsigned> loss_percent;
  NodeName blind;
  std::uint64_t probes = 0;
  InstanceId placed = 0;
};

TEST_F(Reach, ABlockedInstanceLosesItsTrafficUntilItIsReachedAgain) {
  place(3);
  const std::set<NodeName> before = ready();
  loss_percent["n4"] = 100;
  EXPECT_TRUE(world.run_until([&] { return !ready().contains("n4"); }, 20s));
  EXPECT_TRUE(world.run_until([&] { return ready().size() == 3; }, 30s));
  EXPECT_TRUE(stays_ready(2min));
  EXPECT_FALSE(fires());
  EXPECT_EQ(world.processes_on("n4").size(), 1U);
  loss_percent.clear();
  EXPECT_TRUE(world.run_until([&] { return ready() == before; }, 90s));
}

TEST_F(Reach, AnExcludedInstanceGetsItsTrafficBackWhenNoSiblingServes) {
  place(2);
  loss_percent["n4"] = 100;
  EXPECT_TRUE(world.run_until([&] { return !ready().contains("n4"); }, 20s));
  world.is_unready_on = [](const NodeName& node, const std::string&) { return node != "n4"; };
  EXPECT_TRUE(world.run_until([&] { return ready() == std::set<NodeName>{"n4"}; }, 1min));
}

TEST_F(Reach, TheOnlyInstanceStaysAndAlertsIfMostConnectionsFail) {
  spec.restart.elsewhere = true;
  place(1, true);
  loss_percent["n4"] = 25;
  EXPECT_TRUE(stays_ready(2min));
  EXPECT_FALSE(fires());
  loss_percent["n4"] = 100;
  EXPECT_TRUE(world.run_until([&] { return fires(); }, 45s));  // a pause, and two series
  EXPECT_TRUE(stays_ready(2min));
  EXPECT_EQ(world.state()->next_instance, placed);
}

TEST_F(Reach, OnlyASuccessEndsTheOutageAfterAnElection) {
  place(1);
  loss_percent["n4"] = 100;
  ASSERT_TRUE(world.run_until([&] { return fires(); }, 45s));
  world.kill_node(world.coordinator());
  world.run_for(3min);
  EXPECT_TRUE(fires());
  EXPECT_EQ(world.state()->outages.at("web").outages.size(), 1U);
  EXPECT_NE(world.state()->outages.at("web").open(), nullptr);
  loss_percent.clear();
  EXPECT_TRUE(world.run_until([&] { return !fires(); }, 90s));
}

TEST_F(Reach, AFloatingIpThatOnlyClientsMayReachStaysWhereItIs) {
  spec.floating_address = FloatingAddress{"10.9.0.50/24", "eth0"};
  place(2);
  const std::vector<NodeName> holders = world.holders_of("10.9.0.50/24");
  ASSERT_EQ(holders.size(), 1U);
  world.misses = [](const NodeName&, const std::string& host) { return host == "10.9.0.50"; };
  EXPECT_TRUE(stays_ready(5min));
  EXPECT_EQ(world.holders_of("10.9.0.50/24"), holders);
}

TEST_F(Reach, APromotionMayCloseThePortUntilItsTimeLimit) {
  spec.group = GroupSpec{2, {"up"}, {"down"}, {}, 1min, "n4", false};
  place(3);
  const NodeName next = *ready().rbegin();
  world.runs_hook = [&](const NodeName& node, const agent::RunHook& order) {
    if (node != next || order.hook != agent::Hook::Promote) return std::optional(true);
    loss_percent[next] = 100;
    return std::optional<bool>();
  };
  world.write(world.coordinator(), SwitchOver{"web", next});
  EXPECT_TRUE(stays_ready(50s));
  EXPECT_EQ(loss_percent[next], 100U);
}

TEST_F(Reach, ATcpProbeIsRepeatedOnlyWithAWrittenThreshold) {
  spec.readiness.emplace().kind = ProbeKind::Tcp;
  place(1);
  world.run_for(1min);
  EXPECT_EQ(probes, 0U);
  spec.service.emplace().loss_threshold.percent = 10;
  world.write(world.coordinator(), PutWorkload{spec});
  EXPECT_TRUE(world.run_until([&] { return probes != 0; }, 30s));
}

TEST_F(Reach, SiblingsThatAreAllBlockedStayAndAlert) {
  place(3);
  block_all();
  EXPECT_TRUE(stays_ready(10min));
  EXPECT_TRUE(fires());
  loss_percent.clear();
  EXPECT_TRUE(world.run_until([&] { return !fires(); }, 30s));
}

TEST_F(Reach, ASingleInstanceThatWouldBeBlockedEverywhereStays) {
  place(1);
  block_all();
  world.run_for(10min);
  EXPECT_EQ(world.state()->next_instance, placed);
  EXPECT_EQ(ready().size(), 1U);
  EXPECT_TRUE(fires());
}

TEST_F(Reach, AnInPlaceUpdateRemembersThatAnInstanceWasReachable) {
  place(3);
  spec.labels["team"] = "pay";
  world.write(world.coordinator(), PutWorkload{spec});
  world.run_for(20s);
  loss_percent["n4"] = 100;
  EXPECT_TRUE(world.run_until([&] { return !ready().contains("n4"); }, 20s));
}

TEST_F(Reach, AnInstanceThatWasNeverReachableIsLeftAlone) {
  block_all();
  place(1);
  EXPECT_TRUE(stays_ready(5min));
  EXPECT_FALSE(fires());
}

TEST_F(Reach, NeitherOneFaultyObserverNorSlightLossChangesTheState) {
  place(3);
  world.run_for(1min);
  const std::uint64_t index = world.state()->index;
  for (const NodeName& name : world.names()) {
    blind = name;
    world.run_for(1min);
  }
  blind.clear();
  for (const NodeName& name : world.names()) loss_percent[name] = 1;
  world.run_for(10min);
  EXPECT_EQ(world.state()->index, index);
}

TEST_F(Reach, AHealthyInstanceGetsThreeProbesEachPeriod) {
  place(1);
  probes = 0;
  world.run_for(10min);
  EXPECT_NEAR(static_cast<double>(probes), 3 * 60, 15);
}

}  // namespace
}  // namespace muster::sim
