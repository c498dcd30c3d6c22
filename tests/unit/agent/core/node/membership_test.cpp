#include "agent/core/node/membership.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

using NodeMembershipTest = NodePartsFixture;

TEST_F(NodeMembershipTest, ViewsShareTheMemberListUntilItChanges) {
  View first;
  View second;
  membership.describe(first);
  membership.describe(second);
  EXPECT_EQ(first.members, second.members);
  EXPECT_FALSE(first.members->at("n4").meta.master);

  self.master = true;
  membership.advertise(self, now);
  membership.describe(second);
  EXPECT_TRUE(second.members->at("n4").meta.master);
  EXPECT_TRUE(membership.claimed_masters().empty());  // only other members count
}

TEST_F(NodeMembershipTest, NotesAFailureThatHappenedWhileNoMemberWasHeard) {
  health::MemberChanged change;
  change.now.card =
      std::make_shared<const gossip::Card>(gossip::Card{"n2", {"10.0.0.2", 7946}, {}});
  change.now.state = gossip::MemberState::Failed;
  change.evidence.suspected_at = now;
  EXPECT_TRUE(membership.directory_update(change).in_silence);
  EXPECT_EQ(membership.directory_update(change).live, 1U);

  membership.on(PacketArrived{}, now + 1s);
  EXPECT_FALSE(membership.directory_update(change).in_silence);
}

}  // namespace
}  // namespace muster::agent
