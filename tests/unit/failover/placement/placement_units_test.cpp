// Tests the placement of instances that are systemd units.
#include "failover/placement.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using PlacementUnitsTest = StateTest;

TEST_F(PlacementUnitsTest, AUnitNeedsTheDriverAndRunsOncePerNode) {
  WorkloadSpec db = spec("db", 3);
  db.command.clear();
  db.driver = "systemd";
  db.unit = "db.service";
  for (const char* name : {"n1", "n2"}) {
    node(name);
    NodeInfo info = state.nodes.at(name).info;
    info.state_version = kStateVersion;
    ASSERT_TRUE(put(NodeUp{info}));
    EXPECT_EQ(why_not(name, db), "it does not have the driver systemd");
    info.drivers = {"systemd"};
    ASSERT_TRUE(put(NodeUp{info}));
  }
  EXPECT_EQ(why_not("n1", db), "");
  ASSERT_TRUE(put(PutWorkload{db}));
  step();
  EXPECT_EQ(state.placements.size(), 2U);
  const std::string once =
      "db.service is instance 1 of db there: only of a template, such as web@.service, a node runs "
      "several";
  EXPECT_EQ(why_not(state.placements.at(1).node, db), once);
  WorkloadSpec other = db;
  other.name = "other";
  EXPECT_EQ(why_not(state.placements.at(1).node, other), once);
  other.unit = "db@.service";
  EXPECT_EQ(why_not(state.placements.at(1).node, other), "");
}

TEST_F(PlacementUnitsTest, AUnitCountsAsRootUnlessItHasADynamicUser) {
  node("n1");
  NodeInfo info = state.nodes.at("n1").info;
  info.state_version = kStateVersion;
  info.drivers = {"systemd"};
  info.takes_root_workloads = false;
  ASSERT_TRUE(put(NodeUp{info}));
  WorkloadSpec command = spec("web", 1);
  command.driver = "systemd";
  command.user = "web";
  EXPECT_EQ(why_not("n1", command),
            "it takes no units that may run as root, only commands with dynamicUser");
  command.user.clear();
  command.dynamic_user = true;
  EXPECT_EQ(why_not("n1", command), "");
}

}  // namespace
}  // namespace muster::failover
