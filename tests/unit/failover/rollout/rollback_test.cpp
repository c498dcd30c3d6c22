// Tests which instances keep running when a change is undone, and which stop in a restart.
#include <set>

#include <gtest/gtest.h>

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct RollbackTest : StateTest {
  RollbackTest() {
    for (const char* name : {"n1", "n2", "n3"}) node(name);
  }
  static WorkloadSpec shop(const std::string& release, std::uint32_t replicas = 3) {
    WorkloadSpec made = spec("shop", replicas);
    made.command = {"/bin/shop", release};
    return made;
  }
  // Starts the next instance, which never becomes ready.
  InstanceId hang() {
    const auto placed = only<PlaceInstance>(step());
    EXPECT_EQ(placed.size(), 1U);
    const InstanceId id = state.next_instance - 1;
    report(id, Phase::Running);
    EXPECT_TRUE(step().empty());
    return id;
  }
};

TEST_F(RollbackTest, InstancesOfTheFormerSpecKeepRunningAndTheNewOneStops) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  const std::vector<InstanceId> healthy = copies("shop");
  ASSERT_TRUE(put(PutWorkload{shop("2")}));
  const InstanceId hanging = hang();
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  const auto stops = only<StopInstance>(step());
  ASSERT_EQ(stops.size(), 1U);
  EXPECT_EQ(stops[0].instance, hanging);
  agents_obey();
  settle();
  EXPECT_EQ(copies("shop"), healthy);
  EXPECT_TRUE(all_current("shop"));
  EXPECT_TRUE(state.workloads.at("shop").former.empty());
}

TEST_F(RollbackTest, UndoingTwoChangesWithAnotherReplicaCountKeepsInstances) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  const std::vector<InstanceId> healthy = copies("shop");
  ASSERT_TRUE(put(PutWorkload{shop("2")}));
  hang();
  ASSERT_TRUE(put(PutWorkload{shop("3")}));
  step();
  ASSERT_TRUE(put(PutWorkload{shop("1", 2)}));
  settle();
  const std::vector<InstanceId> left = copies("shop");
  ASSERT_EQ(left.size(), 2U);
  for (const InstanceId id : left) EXPECT_TRUE(std::ranges::count(healthy, id)) << id;
}

// If an assignment must be sent again, it has the spec that the instance was started with.
TEST_F(RollbackTest, AnInstanceIsAssignedWithTheSpecOfItsOwnRevision) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  ASSERT_TRUE(put(PutWorkload{shop("2")}));
  for (const rpc::Assignment& item : assignments_for(state, "n1")) {
    EXPECT_EQ(item.spec.command.at(1), "1") << item.instance;
  }
}

TEST_F(RollbackTest, FormerSpecsAreKeptWhileSomethingRunsThemAndNotBeyondTheirBound) {
  ASSERT_TRUE(put(PutWorkload{shop("0")}));
  settle();
  for (std::size_t i = 1; i <= kFormerSpecsMax + 3; ++i) {
    ASSERT_TRUE(put(PutWorkload{shop(std::to_string(i))}));
    ASSERT_TRUE(put(PlaceInstance{"shop", state.workloads.at("shop").revision, "n1", 0, "test"}));
  }
  EXPECT_EQ(state.workloads.at("shop").former.size(), kFormerSpecsMax);
  settle();
  EXPECT_TRUE(state.workloads.at("shop").former.empty());
}

// Masters of the first release store no former specs, so commands for them must not need one.
TEST_F(RollbackTest, CommandsOfOlderVersionsKeepNoFormerSpecs) {
  state.version = rules = 2;
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  ASSERT_TRUE(put(PutWorkload{shop("2")}));
  EXPECT_TRUE(state.workloads.at("shop").former.empty());
}

TEST_F(RollbackTest, ARestartReplacesEveryInstanceAndKeepsTheFullCountReady) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  const std::vector<InstanceId> before = copies("shop");
  ASSERT_TRUE(put(RestartWorkload{"shop"}));
  roll_out("shop", 3);
  const std::vector<InstanceId> after = copies("shop");
  EXPECT_EQ(after.size(), 3U);
  for (const InstanceId id : after) EXPECT_FALSE(std::ranges::count(before, id)) << id;
}

// Changing the replica count during a restart must not spare the instances that are still to be
// replaced.
TEST_F(RollbackTest, AChangeDuringARestartKeepsNoOldInstance) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  ASSERT_TRUE(put(RestartWorkload{"shop"}));
  step();
  ASSERT_TRUE(put(PutWorkload{shop("1", 2)}));
  settle();
  for (const InstanceId id : copies("shop")) EXPECT_GT(id, 3U);
}

TEST_F(RollbackTest, AJobThatFailedIsRunAgain) {
  ASSERT_TRUE(put(PutWorkload{stateless("job")}));
  step();
  InstanceStatus ended{.instance = 1, .phase = Phase::Done, .at = wall, .why = "exit status 3"};
  ended.failed = true;
  ASSERT_TRUE(put(ReportInstances{{ended}}));
  EXPECT_TRUE(step().empty());
  ASSERT_TRUE(put(RestartWorkload{"job"}));
  EXPECT_EQ(only<PlaceInstance>(step()).size(), 1U);
  report(2, Phase::Done);
  settle();
  EXPECT_EQ(copies("job"), std::vector<InstanceId>{2});
}

TEST_F(RollbackTest, ScalingDownRemovesTheFailedJobFirst) {
  ASSERT_TRUE(put(PutWorkload{spec("job", 2)}));
  step();
  InstanceStatus ended{.instance = 1, .phase = Phase::Done, .at = wall, .why = "exit status 3"};
  ended.failed = true;
  ASSERT_TRUE(put(ReportInstances{{ended}}));
  ASSERT_TRUE(put(PutWorkload{stateless("job")}));
  settle();
  EXPECT_EQ(copies("job"), std::vector<InstanceId>{2});
  ended.instance = 2;
  ASSERT_TRUE(put(ReportInstances{{ended}}));
  ASSERT_TRUE(put(PutWorkload{spec("job", 0)}));
  settle();
  EXPECT_TRUE(copies("job").empty());
}

TEST_F(RollbackTest, RestartingAnUnknownWorkloadFails) {
  const auto outcome = put(RestartWorkload{"shop"});
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, Code::NotFound);
}

TEST_F(RollbackTest, ZeroReplicasIsAValidCount) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  settle();
  ASSERT_TRUE(put(PutWorkload{shop("1", 0)}));
  settle();
  EXPECT_TRUE(copies("shop").empty());
  EXPECT_TRUE(state.workloads.contains("shop"));
  ASSERT_TRUE(put(PutWorkload{shop("1", 2)}));
  settle();
  EXPECT_EQ(copies("shop").size(), 2U);
}

TEST_F(RollbackTest, ARolloutKeepsInstancesSpreadRegardlessOfOtherLoad) {
  ASSERT_TRUE(put(PutWorkload{shop("1")}));
  for (const char* busy : {"n1", "n2", "n3"}) {
    WorkloadSpec other = spec("other", 4);
    other.constraints = {{"node", true, busy}};
    ASSERT_TRUE(put(PutWorkload{other}));
    settle();
    ASSERT_TRUE(put(RestartWorkload{"shop"}));
    settle();
    std::set<NodeName> nodes;
    for (const InstanceId id : copies("shop")) nodes.insert(node_of(id));
    EXPECT_EQ(nodes.size(), 3U) << busy;
  }
}

// A restarted agent knows that the job has ended, but not how.
TEST_F(RollbackTest, AJobsOutcomeIsRecordedOnlyOnce) {
  ASSERT_TRUE(put(PutWorkload{spec("job", 1)}));
  step();
  InstanceStatus ended{.instance = 1, .phase = Phase::Done, .at = wall, .why = "exit status 3"};
  ended.failed = true;
  const NodeName where = node_of(1);
  EXPECT_EQ(news(state, where, {ended}).size(), 1U);
  ASSERT_TRUE(put(ReportInstances{{ended}}));
  ended.failed = false;
  ended.why = "ended while no agent watched";
  EXPECT_TRUE(news(state, where, {ended}).empty());
}

}  // namespace
}  // namespace muster::failover
