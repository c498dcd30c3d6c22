#include "agent/core/node/client_requests.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct ClientRequestsTest : NodePartsFixture {
  ClientRequests requests{self.name, wall, membership.swim().members(), session, effects};
  const ReadRequested read{9, "/v1/nodes", ""};
};

TEST_F(ClientRequestsTest, FailsAReadWithoutACoordinator) {
  requests.on(read, nullptr, now);
  EXPECT_EQ(emitted<ReadDone>().at(0).status, 503);
  EXPECT_EQ(requests.deadline(), kNever);
}

TEST_F(ClientRequestsTest, ForwardsAReadAndReturnsItsAnswer) {
  connect();
  requests.on(read, nullptr, now);
  rpc::ReadReply reply;
  reply.id = sent<rpc::Read>().at(0).id;
  requests.on_reply(reply);
  const ReadDone done = emitted<ReadDone>().at(0);
  EXPECT_EQ(done.request, 9U);
  EXPECT_EQ(done.status, 200);
}

TEST_F(ClientRequestsTest, AnAgentDoesNotForwardAJoinToken) {
  connect();
  requests.on(JoinRequested{9, "{}", "10.0.0.5"}, nullptr, now);
  EXPECT_FALSE(emitted<WriteDone>().at(0).result.has_value());
  EXPECT_TRUE(sent<rpc::Join>().empty());
}

}  // namespace
}  // namespace muster::agent
