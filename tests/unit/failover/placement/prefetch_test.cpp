#include "failover/placement/prefetch.h"

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using Images = std::map<NodeName, std::vector<std::string>>;

Images images_ahead(const ClusterState& state) {
  Images images;
  Prefetcher prefetcher;
  prefetcher.follow(state);
  for (const NodeName& node : prefetcher.advance(SIZE_MAX)) {
    for (const Prefetch& one : prefetcher.of(node)) images[node].push_back(one.image);
  }
  return images;
}

struct PrefetchTest : StateTest {
  void nodes(std::initializer_list<NodeName> names) {
    for (const NodeName& name : names) {
      node(name);
      NodeInfo info = state.nodes.at(name).info;
      info.drivers = {"podman"};
      info.state_version = kStateVersion;
      ASSERT_TRUE(put(NodeUp{info}));
    }
  }
  static WorkloadSpec web(std::uint32_t replicas) {
    WorkloadSpec made = spec("web", replicas);
    made.driver = "podman";
    made.image = "nginx";
    made.prefetch = true;
    return made;
  }
};

TEST_F(PrefetchTest, ReachesTheNodeThatWouldTakeOverAnInstance) {
  nodes({"n1", "n2", "n3"});
  ASSERT_TRUE(put(PutWorkload{web(1)}));
  step();
  ASSERT_EQ(placement(1).node, "n1");
  EXPECT_EQ(images_ahead(state), (Images{{"n2", {"nginx"}}}));
  ASSERT_TRUE(put(NodeFailed{"n2", ""}));
  EXPECT_EQ(images_ahead(state), (Images{{"n3", {"nginx"}}}));
}

TEST_F(PrefetchTest, IsOnlyForWorkloadsThatWantIt) {
  nodes({"n1", "n2"});
  WorkloadSpec plain = web(1);
  plain.prefetch = false;
  ASSERT_TRUE(put(PutWorkload{plain}));
  step();
  EXPECT_TRUE(images_ahead(state).empty());
}

TEST_F(PrefetchTest, SkipsNodesThatCannotRunTheWorkload) {
  nodes({"n1", "n2"});
  WorkloadSpec bound = web(1);
  bound.constraints = {{"node", true, "n1"}};
  ASSERT_TRUE(put(PutWorkload{bound}));
  step();
  EXPECT_TRUE(images_ahead(state).empty());
}

TEST_F(PrefetchTest, ManyWorkloadsAreTakenInTurnAndDeletedOnesAreForgotten) {
  nodes({"n1", "n2"});
  for (const char* name : {"a", "b", "c"}) {
    WorkloadSpec wanted = spec(name, 1);
    wanted.driver = "podman";
    wanted.image = name;
    wanted.prefetch = true;
    ASSERT_TRUE(put(PutWorkload{wanted}));
  }
  settle();
  Prefetcher prefetcher;
  prefetcher.follow(state);
  const auto images = [&] { return prefetcher.of("n1").size() + prefetcher.of("n2").size(); };
  for (std::size_t turn = 1; turn <= 3; ++turn) {
    EXPECT_TRUE(prefetcher.has_more());
    EXPECT_EQ(prefetcher.advance(1).size(), 1U);
    EXPECT_EQ(images(), turn);
  }
  EXPECT_FALSE(prefetcher.has_more());
  const NodeName successor = placements_of(state, "b").front()->node == "n1" ? "n2" : "n1";
  ASSERT_TRUE(put(StopWorkload{"b"}));
  prefetcher.follow(state);
  EXPECT_EQ(prefetcher.advance(SIZE_MAX), std::set<NodeName>{successor});
  EXPECT_EQ(images(), 2U);
}

}  // namespace
}  // namespace muster::failover
