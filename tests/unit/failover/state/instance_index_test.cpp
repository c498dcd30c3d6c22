#include "base/model/instance_index.h"

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct InstanceIndexTest : StateTest {
  void expect_index_matches_scan() {
    std::map<std::string, std::vector<const Placement*>> scanned;
    for (const auto& [id, instance] : std::as_const(state).placements) {
      scanned[instance.workload].push_back(&instance);
      scanned[instance.node].push_back(&instance);
    }
    for (const char* name : {"web", "db"}) EXPECT_EQ(placements_of(state, name), scanned[name]);
    for (const char* name : {"n1", "n2", "n3"})
      EXPECT_EQ(placements_on(state, name), scanned[name]);
  }
};

TEST_F(InstanceIndexTest, TracksInstancesFromPlacementToRemovalEvenAfterASnapshot) {
  for (const char* name : {"n1", "n2", "n3"}) node(name);
  ASSERT_TRUE(put(PutWorkload{spec("web", 3)}));
  settle();
  EXPECT_EQ(state.instance_index.of_workload.at("web").size(), 3U);
  const ClusterState before = state;
  state.instance_index = {};  // as after decoding a snapshot
  EXPECT_EQ(state, before);
  expect_index_matches_scan();
  ASSERT_TRUE(put(PutWorkload{spec("db", 2)}));
  ASSERT_TRUE(put(NodeFailed{"n2", "silent"}));
  settle();
  expect_index_matches_scan();
  ASSERT_TRUE(put(StopWorkload{"web"}));
  ASSERT_TRUE(put(StopWorkload{"db"}));
  node("n2");
  while (!state.placements.empty()) {
    ASSERT_TRUE(put(ForgetInstance{state.placements.begin()->first, "it has ended"}));
    expect_index_matches_scan();
  }
  EXPECT_TRUE(state.instance_index.of_workload.empty());
  EXPECT_TRUE(state.instance_index.on_node.empty());
}

}  // namespace
}  // namespace muster::failover
