// Tests that a node's assignments share their specs and stay within the size of one frame.
#include "failover/placement/assignment_list.h"

#include "base/wire/spec_size.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct AssignmentListTest : PlanTest {
  static WorkloadSpec large(const std::string& name, std::uint32_t replicas) {
    WorkloadSpec made = spec(name, replicas);
    made.resources = {};
    made.command.resize(31, std::string(30'000, 'x'));
    return made;
  }
  static std::uint64_t spec_bytes(const std::vector<rpc::Assignment>& items) {
    std::uint64_t bytes = 0;
    for (const rpc::Assignment& item : items) bytes += encoded_size(item.spec).text_bytes;
    return bytes;
  }
  std::string obstacle(const std::string& workload) { return state.unplaceable.at(workload).at(0); }
};

TEST_F(AssignmentListTest, InstancesWithTheirOwnPortsShareOneSpec) {
  nodes(1);
  WorkloadSpec big = large("big", 80);
  big.auto_port = true;
  run(big);
  const std::vector<rpc::Assignment> items = assignments_for(state, "n1");
  ASSERT_EQ(items.size(), 80U);
  const std::vector<rpc::Assignment> packed = pack_assignments(items);
  EXPECT_LT(spec_bytes(packed), 1'000'000U);
  EXPECT_TRUE(unpack_assignments({1, packed}).value().items == items);
}

TEST_F(AssignmentListTest, ANodeTakesOnlyAsManyDifferentSpecsAsFit) {
  nodes(1);
  for (int i = 10; i < 50; ++i) now(PutWorkload{large("big" + std::to_string(i), 1)});
  turn();
  EXPECT_EQ(state.placements.size(), 36U);
  EXPECT_EQ(state.unplaceable.size(), 4U);
}

TEST_F(AssignmentListTest, ANodeTakesOnlyAsManyInstancesAsItsAgentMayReport) {
  nodes(1);
  for (int i = 10; i <= 20; ++i) {
    WorkloadSpec many = spec("many" + std::to_string(i), 1000);
    many.resources = {};
    now(PutWorkload{many});
  }
  for (std::size_t placed = 0; placed < kNodeInstancesMax - 1; ++placed)
    now(PlaceInstance{"many" + std::to_string(10 + placed / 1000), 1, "n1", 0, ""});
  turn();
  EXPECT_EQ(state.placements.size(), kNodeInstancesMax);
  EXPECT_EQ(obstacle("many20"), "n1: it has 10000 instances, the limit for one node");
}

TEST_F(AssignmentListTest, IfAnOldStateExceedsTheLimitsTheOldestInstancesAreSent) {
  std::vector<rpc::Assignment> items;
  for (InstanceId id = 1; id <= 80; ++id)
    items.push_back({id, id, 1, Wanted::Run, large("big" + std::to_string(id), 1)});
  items.back().wanted = Wanted::Stop;
  items.push_back({81, 81, 1, Wanted::Run, spec("small", 1)});
  const std::vector<rpc::Assignment> packed = pack_assignments(items);
  EXPECT_LT(spec_bytes(packed), rpc::kFrameBytesMax);
  ASSERT_EQ(packed.size(), 71U);
  EXPECT_EQ(packed[68].instance, 69U);
  EXPECT_EQ(packed[69].instance, 80U);
  EXPECT_EQ(packed[70], items.back());
}

TEST_F(AssignmentListTest, ADanglingReferenceAndAnExcessiveExpansionAreRefused) {
  rpc::Assignments frame{1, {{1, 1, 1, Wanted::Run, large("big", 1)}}};
  rpc::Assignment next{2, 2, 1, Wanted::Run, spec("big", 1)};
  next.spec_of = 7;
  frame.items.push_back(next);
  EXPECT_FALSE(unpack_assignments(frame));
  frame.items.back().spec_of = 1;
  EXPECT_TRUE(unpack_assignments(frame));
  next.spec_of = 1;
  frame.items.resize(1000, next);
  EXPECT_FALSE(unpack_assignments(frame));
}

}  // namespace
}  // namespace muster::failover
