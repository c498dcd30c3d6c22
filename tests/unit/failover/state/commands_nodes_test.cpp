#include <gtest/gtest.h>

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using CommandsNodesTest = StateTest;

TEST_F(CommandsNodesTest, ADeadNodeIsForgottenWithItsInstances) {
  node("n1");
  node("n2");
  WorkloadSpec web = spec("web", 1);
  web.constraints = {{"node", true, "n2"}};
  ASSERT_TRUE(put(PutWorkload{web}));
  settle();
  ASSERT_TRUE(put(NodeFailed{"n2", "no client can reach it"}));
  EXPECT_EQ(put(ForgetNode{"n2"}), "n2 is forgotten");
  EXPECT_FALSE(state.nodes.contains("n2"));
  settle();
  EXPECT_TRUE(state.placements.empty());
  EXPECT_EQ(put(ForgetNode{"n2"}).error().code, Code::NotFound);
}

TEST_F(CommandsNodesTest, ALivingNodeAndAMasterAreNotForgotten) {
  node("n1");
  const auto living = put(ForgetNode{"n1"});
  ASSERT_FALSE(living);
  EXPECT_EQ(living.error().code, Code::Conflict);
  EXPECT_NE(living.error().text.find("n1 is alive"), std::string::npos);
  ASSERT_TRUE(put(SetMaster{"n1", {"10.0.0.1", 7947}}));
  ASSERT_TRUE(put(NodeFailed{"n1", "silent"}));
  const auto master = put(ForgetNode{"n1"});
  ASSERT_FALSE(master);
  EXPECT_NE(master.error().text.find("`muster masters remove n1` first"), std::string::npos);
  EXPECT_TRUE(state.nodes.contains("n1"));
}

TEST_F(CommandsNodesTest, AForgottenNodeThatReturnsJoinsAsANewNode) {
  node("n1");
  ASSERT_TRUE(put(NodeLeft{"n1"}));
  ASSERT_TRUE(put(ForgetNode{"n1"}));
  node("n1");
  EXPECT_EQ(state.nodes.at("n1").state, NodeState::Alive);
}

TEST_F(CommandsNodesTest, ACutOffNodeKeepsItsInstancesAndGetsNoNewOnes) {
  node("n1");
  ASSERT_TRUE(put(PutWorkload{spec("web", 1)}));
  settle();
  ASSERT_TRUE(put(NodeCutOff{"n1"}));
  EXPECT_EQ(why_not("n1", spec("db", 1)), "its agent is not registered with the coordinator");
  EXPECT_TRUE(step().empty());
  EXPECT_EQ(put(NodeCutOff{"n1"}), "this was said of n1 already");
  ASSERT_TRUE(put(NodeUp{state.nodes.at("n1").info}));
  EXPECT_FALSE(state.nodes.at("n1").cut_off);
  EXPECT_EQ(put(NodeCutOff{"n9"}).error().code, Code::NotFound);
}

TEST_F(CommandsNodesTest, ANodeWithoutRootWorkloadsTakesThoseWithAUser) {
  node("n1");
  NodeInfo info = state.nodes.at("n1").info;
  info.takes_root_workloads = false;
  ASSERT_TRUE(put(NodeUp{info}));
  WorkloadSpec web = spec("web", 1);
  for (const char* root : {"", "root", "0"}) {
    web.user = root;
    EXPECT_EQ(why_not("n1", web), "it takes no workloads that run as root: set user") << root;
  }
  for (const char* user : {"www-data", "1000"}) {
    web.user = user;
    EXPECT_EQ(why_not("n1", web), "") << user;
  }
}

}  // namespace
}  // namespace muster::failover
