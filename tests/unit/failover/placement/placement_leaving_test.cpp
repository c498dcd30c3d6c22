// Tests what happens to the instances on a node that is leaving.
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct LeavingTest : StateTest {
  void leave(const NodeName& name) { ASSERT_TRUE(put(NodeShutdownNotice{name, {}})); }
};

TEST_F(LeavingTest, ReplacementsAreReadyBeforeInstancesStop) {
  node("n1", "a");
  node("n2", "b");
  ASSERT_TRUE(put(PutWorkload{spec("web", 2)}));
  settle();
  node("n3", "c");
  ASSERT_EQ(node_of(1), "n1");
  leave("n1");
  const auto placed = only<PlaceInstance>(step());
  ASSERT_EQ(placed.size(), 1U);
  EXPECT_EQ(placed[0].node, "n3");
  EXPECT_EQ(placed[0].replaces, 1U);
  EXPECT_TRUE(step().empty()) << "its successor is not ready";
  report(3, Phase::Ready);
  const auto stopped = only<StopInstance>(step());
  ASSERT_EQ(stopped.size(), 1U);
  EXPECT_EQ(stopped[0].instance, 1U);
  EXPECT_EQ(stopped[0].reason, "n1 is leaving");
  agents_obey();
  settle();
  EXPECT_EQ(copies("web"), (std::vector<InstanceId>{2, 3}));
}

TEST_F(LeavingTest, AllInstancesAreReplacedAtOnce) {
  node("n1");
  ASSERT_TRUE(put(PutWorkload{spec("web", 4)}));
  settle();
  node("n2");
  leave("n1");
  EXPECT_EQ(only<PlaceInstance>(step()).size(), 4U);
  agents_obey();
  EXPECT_EQ(only<StopInstance>(step()).size(), 4U);
}

TEST_F(LeavingTest, AnInstanceThatFitsNowhereStopsAtOnceAndIsUnplaceable) {
  node("n1");
  ASSERT_TRUE(put(PutWorkload{stateless("web")}));
  settle();
  leave("n1");
  const auto stopped = only<StopInstance>(step());
  ASSERT_EQ(stopped.size(), 1U);
  EXPECT_EQ(stopped[0].reason, "n1 is leaving, and no other node can take it");
  EXPECT_EQ(state.unplaceable.at("web"), std::vector<std::string>{"n1: it is leaving"});
}

TEST_F(LeavingTest, EveryNodeInstancesAndFinishedInstancesStay) {
  node("n1");
  node("n2");
  WorkloadSpec log = spec("log", 1);
  log.on_every_node = true;
  ASSERT_TRUE(put(PutWorkload{log}));
  WorkloadSpec job = spec("job", 1);
  job.restart.when = RestartWhen::Never;
  ASSERT_TRUE(put(PutWorkload{job}));
  settle();
  const InstanceId done = copies("job").front();
  report(done, Phase::Done);
  leave(node_of(done));
  EXPECT_TRUE(step().empty());
}

TEST_F(LeavingTest, ANodeThatIsBackTakesWorkAgain) {
  node("n1");
  leave("n1");
  EXPECT_EQ(why_not("n1", spec("web", 1)), "it is leaving");
  EXPECT_EQ(put(NodeShutdownNotice{"n1", {}}), "this was said of n1 already");
  ASSERT_TRUE(put(NodeUp{state.nodes.at("n1").info}));
  EXPECT_EQ(why_not("n1", spec("web", 1)), "");
  ASSERT_TRUE(put(NodeFailed{"n1", ""}));
  EXPECT_EQ(put(NodeShutdownNotice{"n1", {}}).error().code, Code::Conflict);
  EXPECT_EQ(put(NodeShutdownNotice{"n9", {}}).error().code, Code::NotFound);
}

TEST_F(LeavingTest, ARestartingAgentKeepsItsInstancesAndAcceptsMore) {
  node("n1");
  ASSERT_TRUE(put(PutWorkload{spec("web", 1)}));
  settle();
  node("n2");
  ASSERT_TRUE(put(NodeShutdownNotice{"n1", {10'000}}));
  EXPECT_TRUE(step().empty());
  EXPECT_EQ(why_not("n1", spec("db", 1)), "");
  EXPECT_EQ(state.events.back().text(),
            "the agent of n1 restarts: its workloads run on, and it is expected back within 10s");
}

}  // namespace
}  // namespace muster::failover
