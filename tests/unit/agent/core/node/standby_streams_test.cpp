#include <map>

#include "tests/unit/agent/core/node/session_fixture.h"

namespace muster::agent {
namespace {

// The agent is registered in term 1. The coordinator answers every heartbeat.
struct StandbyStreamsTest : SessionTest {
  // Returns the streams that the agent has opened meanwhile, by master.
  std::map<NodeName, StreamId> pass(Duration time) {
    std::map<NodeName, StreamId> streams;
    for (const Instant end = now + time; now < end;) {
      wait(100ms);
      for (const OpenStream& order : only<OpenStream>())
        streams[session.master_on(order.stream)] = order.stream;
      for (const CloseStream& order : only<CloseStream>()) closed.push_back(order.stream);
      for (const rpc::Heartbeat& beat : beats()) {
        const rpc::HeartbeatAck answer{.sequence = beat.sequence,
                                       .sent_at_ns = beat.sent_at_ns,
                                       .epoch = 1,
                                       .reconnect_ms = reconnect_ms};
        session.on_frame(stream, answer, now);
      }
    }
    return streams;
  }
  void open_standbys() {
    register_now();
    first = session.coordinator();
    for (int step = 0; step < 450 && standbys.size() < 2; ++step) {
      for (const auto& [master, id] : pass(100ms)) {
        standbys[master] = id;
        session.on_opened(id, now);
        take();
        ASSERT_TRUE(holds_alternative<rpc::Hello>(only<SendFrame>().at(0).frame));
        session.on_frame(id, elsewhere(first), now);
      }
    }
    ASSERT_EQ(standbys.size(), 2U);
    ASSERT_FALSE(standbys.contains(first));
    next = standbys.begin()->first;
  }
  void elect(const NodeName& master, std::uint64_t term) {
    rpc::HelloReply answer = here();
    answer.term = term;
    session.on_frame(standbys.at(master), answer, now);
  }

  std::uint32_t reconnect_ms = 2000;
  NodeName first;
  NodeName next;
  std::map<NodeName, StreamId> standbys;
  std::vector<StreamId> closed;
};

TEST_F(StandbyStreamsTest, ASmallClusterHasNone) {
  reconnect_ms = 0;
  register_now();
  EXPECT_TRUE(pass(60s).empty());
}

TEST_F(StandbyStreamsTest, NoneIsOpenedWhileOtherAgentsRegister) {
  register_now();
  EXPECT_TRUE(pass(19s).empty());
}

TEST_F(StandbyStreamsTest, TheyStayOpenAndLeaveTheRegistrationAlone) {
  open_standbys();
  EXPECT_TRUE(pass(120s).empty());
  EXPECT_TRUE(closed.empty());
  EXPECT_TRUE(session.owns(stream));
}

TEST_F(StandbyStreamsTest, AnAgentRegistersOnOneAfterLeaseHoldersHadTheirTurn) {
  open_standbys();
  session.on_closed(stream, "reset", now);
  wait(200ms);
  elect(next, 2);
  wait(799ms);
  EXPECT_FALSE(session.registered());
  wait(2001ms);
  EXPECT_TRUE(only<OpenStream>().empty());
  ASSERT_EQ(only<SessionUp>().size(), 1U);
  EXPECT_EQ(session.coordinator(), next);
  EXPECT_TRUE(session.owns(standbys.at(next)));
}

TEST_F(StandbyStreamsTest, ANewerTermEndsTheStreamToASilentCoordinator) {
  open_standbys();
  elect(next, 1);
  EXPECT_TRUE(session.owns(stream));
  elect(next, 2);
  wait(3s);
  EXPECT_EQ(only<CloseStream>().at(0).stream, stream);
  EXPECT_TRUE(session.owns(standbys.at(next)));
}

TEST_F(StandbyStreamsTest, SilentOnesDoNotDelayTheSearch) {
  open_standbys();
  session.on_closed(stream, "reset", now);
  wait(3s);
  EXPECT_FALSE(only<OpenStream>().empty());
}

TEST_F(StandbyStreamsTest, OneThatBreaksIsOpenedAgainAfterAPause) {
  open_standbys();
  session.on_closed(standbys.at(next), "reset", now);
  EXPECT_TRUE(pass(19s).empty());
  EXPECT_TRUE(pass(22s).contains(next));
  EXPECT_TRUE(session.registered());
}

TEST_F(StandbyStreamsTest, TheTickThatRegistersOnOneAlsoOpensAnotherThatIsOverdue) {
  open_standbys();
  session.on_closed(standbys.rbegin()->second, "reset", now);
  session.on_closed(stream, "reset", now);
  elect(next, 2);
  ASSERT_FALSE(session.registered()) << "it lets lease holders go first";
  now += 1min;
  session.tick(now);
  EXPECT_TRUE(session.owns(standbys.at(next)));
  EXPECT_GT(session.deadline(), now);
}

TEST_F(StandbyStreamsTest, FailedAttemptsAreRepeatedMoreAndMoreSlowly) {
  open_standbys();
  StreamId failed = standbys.at(next);
  for (const Duration least : {20s, 40s, 80s, 80s}) {
    session.on_closed(failed, "refused", now);
    const Instant since = now;
    std::map<NodeName, StreamId> again;
    while (again.empty() && now <= since + 2 * least) again = pass(100ms);
    EXPECT_GE(now - since, least);
    ASSERT_TRUE(again.contains(next));
    failed = again.at(next);
  }
}

TEST_F(StandbyStreamsTest, ARefusalClosesOnlyThatStream) {
  open_standbys();
  rpc::HelloReply refusal;
  refusal.refused = true;
  session.on_frame(standbys.at(next), refusal, now);
  pass(1s);
  EXPECT_EQ(closed, std::vector{standbys.at(next)});
  EXPECT_TRUE(session.registered());
}

TEST_F(StandbyStreamsTest, TheyAreClosedWhenTheClusterHasShrunk) {
  open_standbys();
  reconnect_ms = 0;
  pass(1s);
  EXPECT_EQ(closed.size(), 2U);
}

}  // namespace
}  // namespace muster::agent
