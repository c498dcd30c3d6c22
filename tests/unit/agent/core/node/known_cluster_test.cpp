#include "agent/core/node/known_cluster.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct KnownClusterTest : NodePartsFixture {
  KnownCluster cluster{"test", "", {}, session, effects};
};

TEST_F(KnownClusterTest, SavesANewIdOnce) {
  EXPECT_TRUE(cluster.learn_id("abc"));
  EXPECT_FALSE(cluster.learn_id("abc"));
  EXPECT_FALSE(cluster.learn_id(""));
  EXPECT_EQ(cluster.id(), "abc");
  EXPECT_EQ(emitted<SaveClusterId>().size(), 1U);
}

TEST_F(KnownClusterTest, SavesChangedMastersAndUsesThemAsSeeds) {
  const std::vector<rpc::MasterAddress> masters{{"n2", {"10.0.0.2", 7947}}};
  cluster.learn_masters(masters);
  cluster.learn_masters(masters);
  EXPECT_TRUE(session.knows("n2"));
  cluster.learn_masters({});
  EXPECT_EQ(emitted<SaveMasters>().size(), 1U);
  const Address configured{"10.0.0.1", 7946};
  EXPECT_EQ(cluster.seeds({configured}, 7946),
            (std::vector<Address>{configured, {"10.0.0.2", 7946}}));
}

TEST_F(KnownClusterTest, TriesOnlyAnnouncedMastersOfItsCluster) {
  cluster.on_announced({{"other", "", "n2", {}, {"10.0.0.2", 7947}}}, "", now);
  EXPECT_FALSE(cluster.take_tried_announced());
  cluster.on_announced({{"test", "", "n3", {}, {"10.0.0.3", 7947}}}, "", now);
  EXPECT_TRUE(cluster.take_tried_announced());
  EXPECT_FALSE(cluster.take_tried_announced());
}

}  // namespace
}  // namespace muster::agent
