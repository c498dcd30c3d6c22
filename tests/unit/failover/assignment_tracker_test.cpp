// Tests that AssignmentTracker finds the assignments that a change affects only indirectly.
#include "failover/assignment_tracker.h"

#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

using AssignmentTrackerTest = PlanTest;

TEST_F(AssignmentTrackerTest, ALeasedInstanceOfADeletedGroupFollowsANewWorkloadOfTheSameName) {
  nodes(2);
  now(PutWorkload{group("db")});
  const InstanceId old = state.next_instance;
  now(PlaceInstance{"db", state.workloads.at("db").revision, "n1", 0, ""});
  AssignmentTracker tracker;
  static_cast<void>(tracker.follow(state));
  now(StopWorkload{"db"});
  now(PutWorkload{spec("db", 1)});
  static_cast<void>(tracker.follow(state));
  ASSERT_EQ(tracker.of("n1").size(), 1U);
  ASSERT_TRUE(tracker.of("n1")[0].peers.empty());

  const InstanceId successor = state.next_instance;
  now(PlaceInstance{"db", state.workloads.at("db").revision, "n2", 0, ""});
  ASSERT_EQ(state.placements.at(successor).lease, Duration{0});
  auto changed = tracker.follow(state);

  ASSERT_EQ(changed["n1"], AssignmentTracker::Instances{old});
  const AssignmentChanges changes = tracker.changes_of(changed["n1"]);
  ASSERT_EQ(changes.items.size(), 1U);
  ASSERT_EQ(changes.items[0].peers.size(), 1U);
  EXPECT_EQ(changes.items[0].peers[0].instance, successor);
}

}  // namespace
}  // namespace muster::failover
