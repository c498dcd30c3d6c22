#include "failover/state/failovers.h"

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct FailoversTest : StateTest {
  void SetUp() override {
    for (const char* name : {"n1", "n2", "n3"}) node(name);
    ASSERT_TRUE(put(CoordinatorElected{"n1", 1, ""}));
    // The workload is named "on" because that word also occurs in the texts of events.
    ASSERT_TRUE(put(PutWorkload{spec("on", 3)}));
    settle();
  }
  void fails(const NodeName& name) { ASSERT_TRUE(put(NodeFailed{name, "silent"})); }
  Failover last() const { return failovers(state, "", 1).at(0); }
};

TEST_F(FailoversTest, EachStepAppearsOnceItHasHappened) {
  EXPECT_TRUE(failovers(state, "", 10).empty());
  ASSERT_TRUE(put(NodeSuspected{"n2", "no answer"}));
  fails("n2");
  EXPECT_EQ(last().suspected->event.text(), "no answer");
  EXPECT_EQ(last().elected, nullptr);
  EXPECT_TRUE(last().takeovers.empty());
  step();
  EXPECT_EQ(last().takeovers.at(0).started, nullptr);
  report(4, Phase::Starting);
  EXPECT_EQ(last().takeovers.at(0).started->event.subject, "instance/4");
  EXPECT_EQ(last().takeovers.at(0).ready, nullptr);
  const WallTime ready = wall;
  report(4, Phase::Ready);
  report(4, Phase::Backoff);
  report(4, Phase::Ready);
  EXPECT_EQ(last().takeovers.at(0).ready->event.at, ready);
}

TEST_F(FailoversTest, TwoNodesThatFailTogetherEachHaveTheirOwnTakeovers) {
  fails("n2");
  fails("n3");
  step();
  agents_obey();
  const std::vector<Failover> all = failovers(state, "", 10);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].node, "n3");
  EXPECT_NE(all[0].takeovers.at(0).placed, all[1].takeovers.at(0).placed);
  EXPECT_EQ(all[0].takeovers.size() + all[1].takeovers.size(), 2U);
  EXPECT_EQ(failovers(state, "n2", 10).at(0).takeovers.at(0).placed, all[1].takeovers[0].placed);
  EXPECT_EQ(last().node, "n3");
}

TEST_F(FailoversTest, ATakeoverContinuesWithTheNextReplacementIfTheFirstIsLost) {
  fails("n2");
  step();
  fails(node_of(4));
  step();
  agents_obey();
  const Failover first = failovers(state, "n2", 1).at(0);
  ASSERT_EQ(first.takeovers.size(), 1U);
  ASSERT_NE(first.takeovers[0].ready, nullptr);
  EXPECT_NE(first.takeovers[0].ready->event.subject, "instance/4");
}

TEST_F(FailoversTest, InstancesWithoutAReplacementAreCountedWhileTheyAreWanted) {
  fails("n2");
  EXPECT_EQ(last().waiting, 1U);
  step();
  EXPECT_EQ(last().waiting, 0U);
  fails("n3");
  ASSERT_TRUE(put(StopWorkload{"on"}));
  EXPECT_EQ(last().waiting, 0U);
}

TEST_F(FailoversTest, ATakeoverIsStillListedAfterTheLostInstanceIsForgotten) {
  fails("n2");
  step();
  node("n2");
  for (const auto& [id, instance] : ClusterState(state).placements) {
    if (instance.lost) {
      ASSERT_TRUE(put(ForgetInstance{id, "its node is back and does not run it"}));
    }
  }
  EXPECT_EQ(last().takeovers.size(), 1U);
}

TEST_F(FailoversTest, AnElectionIsListedOnlyIfTheFailedNodeWasTheCoordinator) {
  ASSERT_TRUE(put(CoordinatorElected{"n2", 2, "the master at x led and asked this one to", true}));
  fails("n1");
  EXPECT_EQ(last().elected, nullptr);
  ASSERT_TRUE(put(CoordinatorElected{"n3", 3, "it had not heard the coordinator"}));
  fails("n2");
  EXPECT_EQ(last().elected->event.subject, "node/n3");
}

TEST_F(FailoversTest, AnOldSuspicionDoesNotBelongToALaterFailure) {
  fails("n3");
  ASSERT_TRUE(put(NodeSuspected{"n2", "refuted since"}));
  wall += 1h;
  fails("n2");
  EXPECT_EQ(failovers(state, "", 2).at(0).suspected, nullptr);
}

}  // namespace
}  // namespace muster::failover
