#include "agent/core/master/relays.h"

#include <gtest/gtest.h>

#include "api/logs.h"
#include "api/response.h"

namespace muster::agent {
namespace {

struct RelaysTest : testing::Test {
  // Forwards a read, and returns the ID that the node gets; 0 if the read is refused.
  std::uint64_t ask(StreamId to) {
    const Effect sent = relays.forward({2, 0, {77, "/v1/nodes/n5/logs", "", "secret"}}, "n5", to,
                                       ClusterState{}, Instant{});
    const auto& frame = get<SendFrame>(sent);
    const auto* read = get_if<rpc::Read>(&frame.frame);
    if (read == nullptr) return 0;
    EXPECT_EQ(frame.stream, to);
    EXPECT_EQ(read->authorization, "");
    return read->id;
  }
  static ApiResponse response_of(const Effect& effect) {
    const auto& frame = get<SendFrame>(effect);
    const auto& reply = get<rpc::ReadReply>(frame.frame);
    EXPECT_EQ(frame.stream, 2U);
    EXPECT_EQ(reply.id, 77U);
    return unpacked(reply.status, reply.body);
  }
  Relays relays;
};

TEST_F(RelaysTest, OnlyTheNodeThatWasAskedAnswersAndOnlyOnce) {
  const std::uint64_t id = ask(4);
  EXPECT_FALSE(relays.on_reply(6, {id, 200, "{}"}));
  EXPECT_EQ(response_of(relays.on_reply(4, {id, 200, "{}"}).value()).body, "{}");
  EXPECT_FALSE(relays.on_reply(4, {id, 200, "{}"}));
  EXPECT_EQ(relays.deadline(), kNever);
}

TEST_F(RelaysTest, ANodeCannotMakeABrowserRenderItsReplyAsHtml) {
  ApiResponse sent{200, "text/html", "<script>"};
  sent.with("Content-Encoding", "gzip").with(kLogPositionHeader, "1-2");
  const ApiResponse passed = response_of(relays.on_reply(4, {ask(4), 200, packed(sent)}).value());
  EXPECT_EQ(passed.content_type, kTextType);
  EXPECT_EQ(passed.headers, (decltype(passed.headers){{std::string(kLogPositionHeader), "1-2"}}));
}

TEST_F(RelaysTest, ANodeThatReconnectsIsAskedAgainWithTheSameId) {
  const std::uint64_t id = ask(4);
  EXPECT_TRUE(relays.on_registered("n4", 6).empty());
  const std::vector<Effect> again = relays.on_registered("n5", 8);
  ASSERT_EQ(again.size(), 1U);
  EXPECT_EQ(get<rpc::Read>(get<SendFrame>(again[0]).frame).id, id);
  EXPECT_EQ(response_of(relays.on_reply(8, {id, 200, "{}"}).value()).body, "{}");
}

TEST_F(RelaysTest, AnUnansweredReadTimesOutAndFreesItsSlot) {
  for (std::size_t i = 0; i < Relays::kOpenMax; ++i) ASSERT_NE(ask(4), 0U);
  EXPECT_EQ(ask(4), 0U);
  EXPECT_TRUE(relays.tick(relays.deadline() - Duration(1)).empty());
  const std::vector<Effect> late = relays.tick(relays.deadline());
  ASSERT_EQ(late.size(), Relays::kOpenMax);
  EXPECT_EQ(response_of(late[0]).status, 504);
  EXPECT_NE(ask(4), 0U);
}

}  // namespace
}  // namespace muster::agent
