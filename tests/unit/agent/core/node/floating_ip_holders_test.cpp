#include "agent/core/node/floating_ip_holders.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct FloatingIpHoldersTest : NodePartsFixture {
  bool ends_connections(const NodeName& holder, bool has_moved = false) {
    holders.on_holders({{{"10.0.0.50", holder, 1s, has_moved}}});
    return !emitted<EndConnections>().empty();
  }
  FloatingIpHolders holders{self.name, effects};
};

TEST_F(FloatingIpHoldersTest, EndsConnectionsOnlyWhenTheIpMoves) {
  EXPECT_FALSE(ends_connections("n1"));
  EXPECT_FALSE(ends_connections("n1", true));
  EXPECT_TRUE(ends_connections("n2"));
}

TEST_F(FloatingIpHoldersTest, RecordsItsOwnTakeover) {
  WorkloadSpec spec;
  spec.without_quorum = WithoutQuorum::Takeover;
  spec.floating_address = FloatingAddress{"10.0.0.50/24", "eth0"};
  InstanceStatus status;
  status.took_over = true;
  holders.on_own_status(spec, status);
  EXPECT_EQ(emitted<EndConnections>().size(), 1U);
  EXPECT_FALSE(ends_connections(self.name, true));
}

}  // namespace
}  // namespace muster::agent
