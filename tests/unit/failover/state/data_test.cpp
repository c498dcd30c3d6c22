// Tests the defaults of the key `data`, and its migration.
#include "base/policy/data_location.h"
#include "base/policy/policy.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct DataTest : PlanTest {
  template <class Change>
  static DataKind default_with(const Change& change) {
    WorkloadSpec made = spec("app", 1);
    made.data.reset();
    change(made);
    return data_of(made);
  }
};

TEST_F(DataTest, TheDefaultFollowsTheFile) {
  using enum DataKind;
  EXPECT_EQ(default_with([](auto&) {}), Local);
  EXPECT_EQ(default_with([](auto& one) { one.replicas = 0; }), Local);
  EXPECT_EQ(default_with([](auto& one) { one.replicas = 2; }), None);
  EXPECT_EQ(default_with([](auto& one) { one.scale = ScaleSpec{1, 2}; }), None);
  EXPECT_EQ(default_with([](auto& one) { one.exclusive = true; }), None);
  EXPECT_EQ(default_with([](auto& one) { one.floating_address.emplace(); }), None);
  EXPECT_EQ(default_with([](auto& one) { one.restart.elsewhere = true; }), None);
  EXPECT_EQ(default_with([](auto& one) { one.replicas = 2, one.unit = "app@.service"; }), Local);
  EXPECT_EQ(default_with([](auto& one) { one.exclusive = true, one.unit = "app.service"; }), None);
  EXPECT_EQ(default_with([](auto& one) { one.exclusive = true, one.volumes = {"/a:/b"}; }), Local);
  EXPECT_EQ(default_with([](auto& one) { one.replicas = 2, one.volumes = {"/a:/b:ro"}; }), None);
  EXPECT_EQ(default_with([](auto& one) { one.replicas = 2, one.host_volumes = {"a"}; }), Local);
}

TEST_F(DataTest, TheUpgradeDeclaresSharedStorageAndChangesNoRevision) {
  rules = kRelease0_12;
  for (const char* name : {"plain", "stored", "shared"}) {
    WorkloadSpec made = spec(name, 1);
    made.data.reset();
    if (made.name != "plain") made.host_volumes = {"data"};
    made.update.emplace().make_room = made.name == "stored";
    ASSERT_TRUE(put(PutWorkload{made}));
  }
  up("n1");
  EXPECT_EQ(data_of(state.workloads.at("plain").spec), DataKind::Local);
  EXPECT_EQ(data_of(state.workloads.at("stored").spec), DataKind::Local);
  EXPECT_EQ(data_of(state.workloads.at("shared").spec), DataKind::Shared);
  EXPECT_EQ(state.workloads.at("shared").revision, 1U);
}

TEST_F(DataTest, AJobFindsTheDataOfAVolumeBelowItsOwnAlsoAfterADelete) {
  nodes(3);
  WorkloadSpec store = spec("store", 1);
  store.data.reset();
  store.volumes = {"/srv/shop/data:/data", "/etc/ssl:/etc/ssl:ro"};
  store.affinity = {{"node", true, "n2"}};
  run(store);
  WorkloadSpec backup = spec("backup", 1);
  backup.data.reset();
  backup.job.emplace();
  for (const bool is_deleted : {false, true}) {
    if (is_deleted) now(StopWorkload{"store"});
    backup.volumes = {"/srv/shop/:/source:ro"};
    EXPECT_EQ(nodes_with_volumes(state, backup), std::set<NodeName>{"n2"});
    backup.volumes = {"/srv/sho:/source:ro", "/etc/ssl:/etc/ssl:ro"};
    EXPECT_TRUE(nodes_with_volumes(state, backup).empty());
    EXPECT_TRUE(has_local_data(state, "n2"));
    EXPECT_FALSE(has_local_data(state, "n1"));
  }
}

TEST_F(DataTest, ARenamedWorkloadWaitsForTheNodeOfItsVolumeUnlessThatIsRuledOut) {
  nodes(2);
  WorkloadSpec made = spec("store", 1);
  made.data.reset();
  made.volumes = {"/srv/shop:/data"};
  made.constraints = {{"node", true, "n2"}};
  run(made);
  now(StopWorkload{"store"});
  fails("n2");
  made.name = "renamed";
  made.constraints.clear();
  run(made);
  EXPECT_TRUE(where("renamed").empty());
  EXPECT_TRUE(state.unplaceable.contains("renamed"));
  made.name = "reader";
  made.volumes = {"/srv:/data:ro"};
  run(made);
  EXPECT_EQ(where("reader"), Names{"n1"});
  made.name = "other";
  made.volumes = {"/srv/shop:/data"};
  made.constraints = {{"node", true, "n1"}};
  run(made);
  EXPECT_EQ(where("other"), Names{"n1"});
}

TEST_F(DataTest, EachIndexOfARenamedWorkloadReturnsToItsOwnNode) {
  nodes(3);
  WorkloadSpec made = spec("store", 3);
  made.data.reset();
  made.volumes = {"/srv/shop:/data"};
  run(made);
  const auto homes = [&] {
    std::map<std::uint32_t, NodeName> found;
    for (const IndexHome& home : present_homes(state, state.workloads.at(made.name)))
      found[home.index] = home.node;
    return found;
  };
  const auto before = homes();
  now(StopWorkload{"store"});
  finish();
  fails(before.at(1));
  up("n0");
  made.name = "renamed";
  run(made);
  finish();
  EXPECT_EQ(homes(), (decltype(before){{0, before.at(0)}, {2, before.at(2)}}));
  returns(before.at(1));
  finish();
  EXPECT_EQ(homes(), before);
}

TEST_F(DataTest, ASecondUserOfAVolumeGoesWhereItsDataIs) {
  nodes(3);
  for (const char* name : {"store", "exporter"}) {
    WorkloadSpec made = spec(name, 1);
    made.volumes = {"/srv/shop:/data"};
    if (made.name == "store") made.affinity = {{"node", true, "n2"}};
    run(made);
    EXPECT_EQ(where(name), Names{"n2"});
  }
}

}  // namespace
}  // namespace muster::failover
