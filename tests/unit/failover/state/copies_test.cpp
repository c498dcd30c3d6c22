#include "base/model/instance_index.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct InstanceIndexTest : StateTest {
  void expect_as_a_walk_finds_them() {
    std::map<std::string, std::vector<const Placement*>> walked;
    for (const auto& [id, copy] : std::as_const(state).placements) {
      walked[copy.workload].push_back(&copy);
      walked[copy.node].push_back(&copy);
    }
    for (const char* name : {"web", "db"}) EXPECT_EQ(placements_of(state, name), walked[name]);
    for (const char* name : {"n1", "n2", "n3"}) EXPECT_EQ(placements_on(state, name), walked[name]);
  }
};

TEST_F(InstanceIndexTest, FollowsCopiesFromTheirPlacingToTheirEndAlsoAfterASnapshot) {
  for (const char* name : {"n1", "n2", "n3"}) node(name);
  ASSERT_TRUE(put(PutWorkload{spec("web", 3)}));
  settle();
  EXPECT_EQ(state.instance_index.of_workload.at("web").size(), 3U);
  const ClusterState before = state;
  state.instance_index = {};  // as decoded
  EXPECT_EQ(state, before);
  expect_as_a_walk_finds_them();
  ASSERT_TRUE(put(PutWorkload{spec("db", 2)}));
  ASSERT_TRUE(put(NodeFailed{"n2", "silent"}));
  settle();
  expect_as_a_walk_finds_them();
  ASSERT_TRUE(put(StopWorkload{"web"}));
  ASSERT_TRUE(put(StopWorkload{"db"}));
  node("n2");
  while (!state.placements.empty()) {
    ASSERT_TRUE(put(ForgetInstance{state.placements.begin()->first, "it has ended"}));
    expect_as_a_walk_finds_them();
  }
  EXPECT_TRUE(state.instance_index.of_workload.empty());
  EXPECT_TRUE(state.instance_index.on_node.empty());
}

}  // namespace
}  // namespace muster::failover
