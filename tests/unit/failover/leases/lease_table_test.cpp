// Tests which instance may hold a workload's lease, and from when.
#include "failover/leases/lease_table.h"

#include <gtest/gtest.h>

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct LeaseTableTest : StateTest {
  void SetUp() override {
    node("n1");
    node("n2");
    WorkloadSpec db = spec("db", 1);
    db.exclusive = true;
    ASSERT_TRUE(put(PutWorkload{db}));
    table.emplace(state, now);
    ASSERT_TRUE(put(PlaceInstance{"db", 1, "n1", 0, "room"}));
  }
  void replace() { ASSERT_TRUE(put(PlaceInstance{"db", 1, "n2", 1, "room"})); }
  std::string refusal(const Requester& requester, InstanceId instance, bool held = false) {
    return table->answer(state, requester, {instance, held}, now, now).refusal;
  }

  const Requester first{"n1", "a"};
  const Requester second{"n2", "b"};
  Instant now{100s};
  std::optional<LeaseTable> table;
};

TEST_F(LeaseTableTest, TheNextInstanceWaitsForTheLeasePlusClockDrift) {
  EXPECT_EQ(refusal(first, 1), "");
  replace();
  now += 2019ms;
  EXPECT_EQ(refusal(second, 2), "instance 1 on n1 has it");
  now += 1ms;
  EXPECT_EQ(refusal(second, 2), "");
  EXPECT_TRUE(table->answer(state, first, {1, true}, now, now).taken);
}

TEST_F(LeaseTableTest, ASuccessorsRestartedAgentDoesNotEndTheFormerHoldersExtension) {
  ASSERT_TRUE(put(NodeShutdownNotice{"n1", {10'000}}));
  replace();
  InstanceStatus waiting;
  waiting.instance = 2;
  waiting.phase = Phase::Starting;
  waiting.restarts = 1;
  waiting.at = wall;
  ASSERT_TRUE(put(ReportInstances{{waiting}}));
  table.emplace(state, now);
  EXPECT_NE(refusal(second, 2), "");
  now += 12s;
  EXPECT_NE(refusal(second, 2), "");
  now += 1s;
  EXPECT_EQ(refusal(second, 2), "");
}

TEST_F(LeaseTableTest, AnAddressPassesToAnotherWorkloadWhenTheLeaseOfTheFirstIsOver) {
  const auto with_address = [&](const char* name, const NodeName& where) {
    WorkloadSpec workload_spec = spec(name, 1);
    workload_spec.exclusive = true;
    workload_spec.floating_address = FloatingAddress{"10.0.0.50/24", "eth0"};
    ASSERT_TRUE(put(PutWorkload{workload_spec}));
    ASSERT_TRUE(put(PlaceInstance{name, 1, where, 0, "room"}));
  };
  with_address("old", "n1");
  EXPECT_EQ(refusal(first, 2), "");
  ASSERT_TRUE(put(StopWorkload{"old"}));
  LeaseTable successor(state, now);
  with_address("new", "n2");
  now += 2019ms;
  EXPECT_EQ(refusal(second, 3), "an instance of old may still have 10.0.0.50");
  EXPECT_NE(successor.answer(state, second, {3, false}, now, now).refusal, "");
  now += 1ms;
  EXPECT_EQ(refusal(second, 3), "");
  EXPECT_EQ(successor.answer(state, second, {3, false}, now, now).refusal, "");
}

TEST_F(LeaseTableTest, ANewCoordinatorProtectsTheAddressOfAWorkloadWhoseNameWasReused) {
  WorkloadSpec workload_spec = spec("old", 1);
  workload_spec.exclusive = true;
  const WorkloadSpec without = workload_spec;
  workload_spec.floating_address = FloatingAddress{"10.0.0.50/24", "eth0"};
  ASSERT_TRUE(put(PutWorkload{workload_spec}));
  ASSERT_TRUE(put(PlaceInstance{"old", 1, "n1", 0, "room"}));
  ASSERT_TRUE(put(StopWorkload{"old"}));
  ASSERT_TRUE(put(PutWorkload{without}));
  table.emplace(state, now);
  workload_spec.name = "new";
  ASSERT_TRUE(put(PutWorkload{workload_spec}));
  ASSERT_TRUE(put(PlaceInstance{"new", 1, "n2", 0, "room"}));
  now += 2019ms;
  EXPECT_EQ(refusal(second, 3), "an instance of old may still have 10.0.0.50");
  now += 1ms;
  EXPECT_EQ(refusal(second, 3), "");
}

TEST_F(LeaseTableTest, AStoppingInstanceKeepsTheLeaseUntilItReleasesIt) {
  EXPECT_EQ(refusal(first, 1), "");
  replace();
  EXPECT_EQ(refusal(first, 1, true), "");
  EXPECT_FALSE(table->keep_only(first, {{1, true}}));
  EXPECT_GT(table->held_until(placement(1)), now);
  EXPECT_TRUE(table->keep_only(first, {}));
  EXPECT_EQ(refusal(first, 1), "it is another's turn");
  EXPECT_EQ(refusal(second, 2), "");
}

TEST_F(LeaseTableTest, AnotherAgentOfTheSameNameNeitherTakesNorReleasesTheLease) {
  EXPECT_EQ(refusal(first, 1), "");
  const Requester clone{"n1", "c"};
  EXPECT_EQ(refusal(clone, 1), "an earlier agent of this node has it");
  EXPECT_FALSE(table->keep_only(clone, {}));
  EXPECT_EQ(refusal(second, 1), "the coordinator does not know this instance");
  EXPECT_EQ(refusal(clone, 1, true), "") << "it has adopted the instance with its lease";
}

TEST_F(LeaseTableTest, ANewCoordinatorRenewsAtOnceAndGrantsOnlyAfterALease) {
  table.emplace(state, now);
  EXPECT_EQ(refusal(first, 1), "an earlier coordinator may have granted it to another instance");
  EXPECT_EQ(table->free_at(placement(1)), now + 2020ms);
  EXPECT_EQ(refusal(first, 1, true), "");
}

TEST_F(LeaseTableTest, AnInstanceOnAFailedNodeIsRenewedUntilItHasASuccessor) {
  EXPECT_EQ(refusal(first, 1), "");
  ASSERT_TRUE(put(NodeFailed{"n1", "silent"}));
  EXPECT_EQ(refusal(first, 1, true), "");
  EXPECT_EQ(refusal(first, 1), "its node counts as failed");
  replace();
  EXPECT_EQ(refusal(first, 1, true), "its node counts as failed");
}

TEST_F(LeaseTableTest, ANewCoordinatorLetsAPausedInstanceResumeUnlessItHasASuccessor) {
  const Requester on_record{"n1", state.nodes.at("n1").info.boot};
  const rpc::LeaseRequest paused{1, false, placement(1).token};
  const auto resumes = [&](const Requester& requester) {
    return LeaseTable(state, now).answer(state, requester, paused, now, now).refusal.empty();
  };
  EXPECT_TRUE(resumes(on_record));
  EXPECT_FALSE(resumes({"n1", "a clone"}));
  replace();
  EXPECT_FALSE(resumes(on_record));
}

}  // namespace
}  // namespace muster::failover
