// A manifest is applied as a whole, or not at all.
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct Manifests : StateTest {
  static PutWorkload routed(const std::string& name, const std::string& host) {
    WorkloadSpec workload = spec(name, 1);
    workload.auto_port = true;
    workload.labels = {{"stack", "shop"}};
    workload.service.emplace().routes = {{host, "/"}};
    return {workload};
  }
  std::string host_of(const std::string& name) {
    return state.workloads.at(name).spec.service->routes.at(0).host;
  }
  const PruneLabel shop{"stack", "shop"};
};

TEST_F(Manifests, TwoWorkloadsCanSwapTheirRoutes) {
  ASSERT_TRUE(put(ApplyManifest{{routed("a", "one.example"), routed("b", "two.example")}}));
  ASSERT_TRUE(put(ApplyManifest{{routed("a", "two.example"), routed("b", "one.example")}}));
  EXPECT_EQ(host_of("a"), "two.example");
}

TEST_F(Manifests, ARefusedDocumentIsReportedWithItsPositionAndNothingChanges) {
  ASSERT_TRUE(put(routed("old", "old.example")));
  const std::size_t events = state.events.size();
  const auto refused =
      put(ApplyManifest{.workloads = {routed("a", "one.example"), routed("b", "one.example")},
                        .origins = {"a.yaml:1:1", "b.yaml:7:1"},
                        .prune = shop});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().text.starts_with("b.yaml:7:1: ")) << refused.error().text;
  EXPECT_EQ(state.workloads.size(), 1U);
  EXPECT_EQ(host_of("old"), "old.example");
  EXPECT_EQ(state.events.size(), events);
}

TEST_F(Manifests, PruningFreesARouteAndKeepsWorkloadsWithAnotherLabel) {
  PutWorkload other = routed("other", "other.example");
  other.spec.labels["stack"] = "blog";
  ASSERT_TRUE(put(ApplyManifest{{routed("old", "one.example"), other}}));
  ASSERT_TRUE(put(ApplyManifest{.workloads = {routed("new", "one.example")}, .prune = shop}));
  EXPECT_FALSE(state.workloads.contains("old"));
  EXPECT_TRUE(state.workloads.contains("other"));
  EXPECT_EQ(host_of("new"), "one.example");
}

TEST_F(Manifests, AnEmptyManifestPrunesNothing) {
  ASSERT_TRUE(put(routed("a", "one.example")));
  static_cast<void>(put(ApplyManifest{.prune = shop}));
  EXPECT_TRUE(state.workloads.contains("a"));
}

}  // namespace
}  // namespace muster::failover
