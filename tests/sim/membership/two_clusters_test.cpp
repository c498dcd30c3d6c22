// Tests two clusters with the same name whose agents reach each other. Runs complete production
// agents in one network.
#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

// Production runs on the hosts n1 to n3, with its master on n1. Staging runs on n4 to n8, with its
// master on n4. In both clusters the agents are named n1, n2 and so on. World's checkers support
// only one cluster, so this fixture makes its own assertions.
struct TwoClusters : testing::Test {
  static WorldOptions eight() {
    WorldOptions options;
    options.nodes = 8;
    options.masters = 1;
    return options;
  }
  TwoClusters() {
    for (int host = 4; host <= 8; ++host) {
      agent::NodeOptions& options = world.configure(host_name(host));
      options.info.name = host_name(host - 3);
      options.info.master = host == 4;
      options.masters = {{"n1", world.configure("n4").info.rpc}};
      options.join = {gossip_of(4)};
      options.masters_digest = 2;
    }
  }
  static NodeName host_name(int host) { return "n" + std::to_string(host); }
  Address gossip_of(int host) { return world.configure(host_name(host)).info.gossip; }
  void start(int from, int to) {
    for (int host = from; host <= to; ++host) world.start(host_name(host));
  }
  // True if the agents on these hosts are registered, and see exactly each other as alive.
  bool is_intact(int from, int to) {
    for (int host = from; host <= to; ++host) {
      if (!world.alive(host_name(host))) return false;
      std::set<Address> seen;
      for (const auto& [name, member] : *world.view(host_name(host))->members) {
        if (health::is_live(member.state)) seen.insert(member.gossip);
      }
      std::set<Address> expected;
      for (int other = from; other <= to; ++other) expected.insert(gossip_of(other));
      if (seen != expected || !world.view(host_name(host))->registered) return false;
    }
    return true;
  }
  World world{eight(), 5};
};

TEST_F(TwoClusters, AMisconfiguredNodeOfTheLargerClusterAffectsNeither) {
  // Staging's newest node has a production node in its join list.
  world.configure("n8").join.push_back(gossip_of(1));
  start(1, 7);
  ASSERT_TRUE(world.run_until([&] { return is_intact(1, 3) && is_intact(4, 7); }, 20s));
  world.start("n8");
  ASSERT_TRUE(world.run_until([&] { return is_intact(1, 3) && is_intact(4, 8); }, 20s));
  for (int restart = 0; restart < 3; ++restart) {
    world.kill_agent("n8");
    world.run_for(300ms);
    world.start("n8");
    world.run_for(20s);
    EXPECT_TRUE(is_intact(1, 3) && is_intact(4, 8)) << restart;
  }
  EXPECT_TRUE(world.halts().empty()) << world.halts().front();
  const auto& nodes = world.node("n1").master()->state().nodes;
  EXPECT_EQ(nodes.size(), 3U);
  for (const auto& [name, record] : nodes) EXPECT_EQ(record.state, NodeState::Alive) << name;
}

TEST_F(TwoClusters, BothFormAtOnceWhileTheyReachEachOther) {
  for (const int host : {5, 7}) world.configure(host_name(host)).join.push_back(gossip_of(1));
  world.configure("n2").join.push_back(gossip_of(4));
  start(1, 8);
  EXPECT_TRUE(world.run_until([&] { return is_intact(1, 3) && is_intact(4, 8); }, 60s));
  world.run_for(60s);
  EXPECT_TRUE(is_intact(1, 3) && is_intact(4, 8));
  EXPECT_TRUE(world.halts().empty()) << world.halts().front();
}

}  // namespace
}  // namespace muster::sim
