#include "agent/core/node/accepted_streams.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct AcceptedStreamsTest : NodePartsFixture {
  void accept(StreamId stream) {
    ASSERT_TRUE(streams.accept({stream, PeerIdentity{"n2", false, "1", "test"}}, now));
  }

  Trust trust{true, "test"};
  AcceptedStreams streams{trust, effects};
};

TEST_F(AcceptedStreamsTest, ClosesOnlyTheStreamWithoutAHello) {
  accept(2);
  accept(4);
  rpc::Hello hello;
  hello.from = "n2";
  streams.identify(4, hello);
  EXPECT_EQ(streams.deadline(), now + 5s);

  streams.tick(now + 5s);
  const auto closed = emitted<CloseStream>();
  ASSERT_EQ(closed.size(), 1U);
  EXPECT_EQ(closed[0].stream, 2U);
  EXPECT_EQ(streams.find(2), nullptr);
  ASSERT_NE(streams.find(4), nullptr);
  EXPECT_EQ(streams.find(4)->master_id, master_id("n2"));
  EXPECT_EQ(trust.streams(), 1U);
  EXPECT_EQ(streams.deadline(), kNever);
}

TEST_F(AcceptedStreamsTest, ClosesAStreamWithoutACertificate) {
  EXPECT_FALSE(streams.accept({2}, now));
  EXPECT_EQ(emitted<CloseStream>().size(), 1U);
  EXPECT_FALSE(streams.forget(2));
}

TEST_F(AcceptedStreamsTest, LogsARepeatedRefusalEveryTenMinutes) {
  rpc::HelloReply reply;
  reply.why = "wrong cluster";
  const auto lines_logged = [&](StreamId stream) {
    accept(stream);
    streams.refuse(stream, "n2", reply, now);
    return emitted<Notice>().size();
  };
  EXPECT_EQ(lines_logged(2), 1U);
  EXPECT_EQ(lines_logged(4), 0U);
  now += 10min;
  EXPECT_EQ(lines_logged(6), 1U);
}

TEST_F(AcceptedStreamsTest, ClosesAllStreams) {
  accept(2);
  accept(4);
  streams.close_all("no master any more");
  EXPECT_EQ(emitted<CloseStream>().size(), 2U);
  EXPECT_EQ(trust.streams(), 0U);
  EXPECT_EQ(streams.deadline(), kNever);
}

}  // namespace
}  // namespace muster::agent
