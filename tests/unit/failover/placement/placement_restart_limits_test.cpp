// Tests the coordinator's part of the restart limits: an instance that its agent has stopped
// restarting ("given up") is moved to another node, a limited number of times.
#include <set>

#include "base/model/restart_escalation.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct RestartLimitsTest : StateTest {
  // Adds a node whose agent supports the restart limits.
  void node(const NodeName& name, const std::string& zone = "a",
            Resources capacity = {4000, 4096}) {
    StateTest::node(name, zone, capacity);
    NodeInfo info = state.nodes.at(name).info;
    info.state_version = kStateVersion;
    ASSERT_TRUE(put(NodeUp{info}));
  }
  void apply_web(std::uint32_t replicas, std::uint32_t moves) {
    WorkloadSpec web = spec("web", replicas);
    web.data = DataKind::None;
    web.restart.attempts = 3;
    web.restart.moves = moves;
    ASSERT_TRUE(put(PutWorkload{web}));
  }
  // Reports that the agent has restarted the instance as often as allowed.
  void give_up(InstanceId id) {
    InstanceStatus status;
    status.instance = id;
    status.phase = Phase::Done;
    status.failed = true;
    status.restarts = 3;
    status.at = wall;
    status.why = "given up after 3 restarts: exit 1";
    ASSERT_TRUE(put(ReportInstances{{status}}));
  }
  InstanceId only_instance() {
    const auto ids = copies("web");
    EXPECT_EQ(ids.size(), 1U);
    return ids.empty() ? 0 : ids.front();
  }
  GivenUp fate(InstanceId id) { return given_up(state, state.placements.at(id)); }
  [[nodiscard]] std::string last_event() const { return state.events.rbegin()->text(); }
};

TEST_F(RestartLimitsTest, AGivenUpInstanceIsMovedExactlyOnce) {
  node("n1");
  node("n2");
  apply_web(1, 2);
  settle();
  const InstanceId first = only_instance();
  const NodeName from = node_of(first);
  give_up(first);
  EXPECT_EQ(fate(first), GivenUp::There);
  const auto decided = step();
  ASSERT_EQ(only<PlaceInstance>(decided).size(), 1U);
  EXPECT_TRUE(only<StopInstance>(decided).empty()) << "one command does both";
  EXPECT_NE(last_event().find("instance 1 was given up on n1, move 1 of 2"), std::string::npos)
      << last_event();
  const InstanceId second = only_instance();
  EXPECT_NE(node_of(second), from);
  EXPECT_EQ(placement(second).given_up_on, std::vector<NodeName>{from});
  EXPECT_EQ(placement(second).replaces, first);
  EXPECT_TRUE(only<PlaceInstance>(step()).empty());
  settle();
  EXPECT_FALSE(state.placements.contains(first));
  EXPECT_EQ(only_instance(), second);
}

TEST_F(RestartLimitsTest, AUnitWithoutAttemptsIsMovedTwiceByDefault) {
  WorkloadRecord db;
  db.spec.unit = "db.service";
  Placement placement;
  placement.revision = db.revision;
  placement.status.phase = Phase::Done;
  placement.status.failed = true;
  placement.given_up_on = {"n1"};
  EXPECT_EQ(given_up(db, placement), GivenUp::There);
  placement.given_up_on = {"n1", "n2"};
  EXPECT_EQ(given_up(db, placement), GivenUp::Everywhere);
  db.spec.restart.moves = 3;
  EXPECT_EQ(given_up(db, placement), GivenUp::There);
}

TEST_F(RestartLimitsTest, AfterTheLastMoveTheInstanceStaysVisibleAsFailed) {
  for (const char* name : {"n1", "n2", "n3", "n4"}) node(name);
  apply_web(1, 2);
  std::set<NodeName> tried;
  for (int deaths = 0; deaths < 3; ++deaths) {
    settle();
    tried.insert(node_of(only_instance()));
    give_up(only_instance());
  }
  EXPECT_EQ(tried.size(), 3U) << "never back to where it failed";
  const InstanceId last = only_instance();
  EXPECT_EQ(fate(last), GivenUp::Everywhere);
  EXPECT_TRUE(step().empty());
  EXPECT_EQ(placement(last).status.why, "given up after 3 restarts: exit 1");
  EXPECT_TRUE(last_event().ends_with("until the workload is applied or restarted"));
}

TEST_F(RestartLimitsTest, AsALastResortAnInstanceReturnsToTheNodeWhereItFailedLeast) {
  node("n1");
  apply_web(1, 9);
  settle();
  give_up(only_instance());
  settle();
  EXPECT_EQ(node_of(only_instance()), "n1");
  give_up(only_instance());
  node("n2");
  settle();
  EXPECT_EQ(node_of(only_instance()), "n2");
  give_up(only_instance());
  settle();
  EXPECT_EQ(node_of(only_instance()), "n2") << "it failed there once, and twice on n1";
  EXPECT_EQ(placement(only_instance()).given_up_on, (std::vector<NodeName>{"n1", "n1", "n2"}));
}

TEST_F(RestartLimitsTest, AnInstanceThatFitsNowhereWaitsAndIsKept) {
  node("n1", "a", {100, 100});
  apply_web(1, 1);
  settle();
  const InstanceId id = only_instance();
  give_up(id);
  ASSERT_TRUE(put(NodeFailed{"n1", ""}));
  for (int again = 0; again < 3; ++again) step();
  EXPECT_TRUE(state.unplaceable.contains("web"));
  EXPECT_TRUE(state.placements.contains(id));
  node("n2");
  settle();
  EXPECT_EQ(node_of(only_instance()), "n2");
  EXPECT_EQ(placement(only_instance()).given_up_on, std::vector<NodeName>{"n1"});
}

TEST_F(RestartLimitsTest, ANodeFailureCostsNoMoveAndKeepsTheFailureHistory) {
  for (const char* name : {"n1", "n2", "n3"}) node(name);
  apply_web(1, 1);
  settle();
  const NodeName first = node_of(only_instance());
  give_up(only_instance());
  settle();
  ASSERT_TRUE(put(NodeFailed{node_of(only_instance()), ""}));
  settle();
  EXPECT_NE(node_of(only_instance()), first);
  EXPECT_EQ(placement(only_instance()).given_up_on, std::vector<NodeName>{first});
  give_up(only_instance());
  EXPECT_EQ(fate(only_instance()), GivenUp::Everywhere);
}

TEST_F(RestartLimitsTest, ApplyingAgainRestartsOnlyGivenUpInstances) {
  node("n1");
  node("n2");
  apply_web(2, 0);
  settle();
  const auto before = copies("web");
  ASSERT_TRUE(put(PutWorkload{state.workloads.at("web").spec}));
  EXPECT_EQ(state.workloads.at("web").revision, 1U) << "there was nothing to mend";
  give_up(before[0]);
  EXPECT_TRUE(step().empty());
  ASSERT_TRUE(put(PutWorkload{state.workloads.at("web").spec}));
  settle();
  const auto now = copies("web");
  ASSERT_EQ(now.size(), 2U);
  EXPECT_EQ(now[0], before[1]) << "the other one runs on";
  EXPECT_GT(now[1], before[1]);
  EXPECT_TRUE(all_current("web"));
  EXPECT_EQ(ready("web"), 2U);
}

TEST_F(RestartLimitsTest, AManualRestartResetsTheMoves) {
  for (const char* name : {"n1", "n2", "n3"}) node(name);
  apply_web(1, 1);
  settle();
  give_up(only_instance());
  settle();
  ASSERT_TRUE(put(RestartWorkload{"web"}));
  settle();
  EXPECT_TRUE(placement(only_instance()).given_up_on.empty());
  give_up(only_instance());
  EXPECT_EQ(fate(only_instance()), GivenUp::There);
}

TEST_F(RestartLimitsTest, OnEveryNodeAGivenUpInstanceAffectsOnlyItsNode) {
  node("n1");
  node("n2");
  WorkloadSpec web = spec("web", 1);
  web.on_every_node = true;
  web.restart.attempts = 3;
  ASSERT_TRUE(put(PutWorkload{web}));
  settle();
  const InstanceId one = copies("web")[0];
  give_up(one);
  EXPECT_EQ(fate(one), GivenUp::Everywhere);
  EXPECT_TRUE(step().empty());
  EXPECT_EQ(ready("web"), 1U);
  ASSERT_TRUE(put(PutWorkload{web}));
  settle();
  EXPECT_EQ(ready("web"), 2U);
}

TEST_F(RestartLimitsTest, AJobThatMayFailAndAnEarlierRevisionAreNotMoved) {
  node("n1");
  node("n2");
  apply_web(1, 5);
  settle();
  give_up(only_instance());
  state.workloads["web"].spec.restart.when = RestartWhen::Never;
  EXPECT_EQ(fate(only_instance()), GivenUp::No);
  state.workloads["web"].spec.restart.when = RestartWhen::OnFailure;
  EXPECT_EQ(fate(only_instance()), GivenUp::There);
  state.workloads["web"].revision = 2;
  EXPECT_EQ(fate(only_instance()), GivenUp::No);
}

TEST_F(RestartLimitsTest, AnInstanceWaitingToMoveIsForgottenAfterScalingDown) {
  node("n1", "a", {200, 200});
  apply_web(2, 1);
  settle();
  ASSERT_TRUE(put(NodeCutOff{"n1", true}));  // nothing new can be placed
  const InstanceId first = copies("web")[0];
  give_up(first);
  step();
  ASSERT_EQ(copies("web").size(), 2U);
  WorkloadSpec fewer = state.workloads.at("web").spec;
  fewer.replicas = 1;
  ASSERT_TRUE(put(PutWorkload{fewer}));
  settle();
  EXPECT_FALSE(state.placements.contains(first));
  EXPECT_EQ(ready("web"), 1U);
}

TEST_F(RestartLimitsTest, TheNextStartIsShownOnlyIfItIsPlausible) {
  InstanceStatus status;
  status.at = wall;
  EXPECT_EQ(next_start_text(status), "");
  status.next_start = wall + 20s;
  EXPECT_EQ(next_start_text(status), ", next start after 20s");
  for (const WallTime wrong : {wall - 1s, wall + 25h}) {
    status.next_start = wrong;
    EXPECT_EQ(next_start_text(status), "");
  }
}

}  // namespace
}  // namespace muster::failover
