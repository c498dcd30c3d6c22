// Tests placement when room or a socket is not there for every instance.
#include "failover/placement.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using PlacementScarcityTest = StateTest;

TEST_F(PlacementScarcityTest, TheLastRoomGoesToAWorkloadThatHasLostAllItsInstances) {
  node("n1", "a", {200, 1000});
  ASSERT_TRUE(put(PutWorkload{stateless("wiki")}));
  settle();
  node("n2", "b", {200, 1000});
  ASSERT_TRUE(put(PutWorkload{spec("api", 2)}));
  settle();
  ASSERT_TRUE(put(NodeFailed{"n1", ""}));
  const auto placed = only<PlaceInstance>(step());
  ASSERT_EQ(placed.size(), 1U);
  EXPECT_EQ(placed[0].workload, "wiki");
}

TEST_F(PlacementScarcityTest, TheOldInstanceStopsFirstIfTheNewOneWouldTakeItsUnixSocket) {
  node("n1");
  state.nodes["n1"].info.state_version = kStateVersion;
  WorkloadSpec site = spec("site", 1);
  site.readiness = ProbeSpec{};
  site.readiness->options = ProbeOptions{.file = "/run/site.sock"};
  ASSERT_TRUE(put(PutWorkload{site}));
  settle();
  site.env = {{"V", "2"}};
  ASSERT_TRUE(put(PutWorkload{site}));
  const auto commands = step();
  EXPECT_EQ(only<StopInstance>(commands).size(), 1U);
  EXPECT_TRUE(only<PlaceInstance>(commands).empty());
  EXPECT_TRUE(step().empty()) << "it has not ended yet";
  agents_obey();
  settle();
  EXPECT_TRUE(all_current("site"));
}

}  // namespace
}  // namespace muster::failover
