#include "agent/core/node/assignment_receiver.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct AssignmentReceiverTest : NodePartsFixture {
  AssignmentReceiver receiver{true, supervisor, effects};
  rpc::Assignments list;
};

TEST_F(AssignmentReceiverTest, IgnoresAPartialListBeforeAWholeOne) {
  list.partial = true;
  receiver.on_assignments(list, false, now);
  EXPECT_FALSE(supervisor.heard());
  list.partial = false;
  receiver.on_assignments(list, false, now);
  EXPECT_TRUE(supervisor.heard());
}

TEST_F(AssignmentReceiverTest, PassesNothingOnWhileLeaving) {
  receiver.on_assignments(list, true, now);
  EXPECT_FALSE(supervisor.heard());
}

TEST_F(AssignmentReceiverTest, EmitsDownloadsAndCertificatesOnlyWhenTheyChange) {
  list.prefetches.push_back({.image = "web:1"});
  list.certificates.push_back({FileSource::Secret, "tls", 0});
  receiver.on_assignments(list, false, now);
  const std::vector<Effect> first = effects.take();
  ASSERT_EQ(first.size(), 2U);
  EXPECT_EQ(get<SetDownloads>(first[0]).prefetches, list.prefetches);
  EXPECT_FALSE(get<SetCertificates>(first[1]).certificates.at("tls").exists);
  receiver.on_assignments(list, false, now);
  EXPECT_TRUE(effects.take().empty());
}

}  // namespace
}  // namespace muster::agent
