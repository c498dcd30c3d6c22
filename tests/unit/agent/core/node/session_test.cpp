#include <limits>
#include <set>

#include "tests/unit/agent/core/node/session_fixture.h"

namespace muster::agent {
namespace {

TEST_F(SessionTest, AsksAMasterAtOnceAndSaysHelloFirst) {
  wait(0s);
  EXPECT_NE(peer(), "");
  EXPECT_TRUE(only<SendFrame>().empty());
  session.on_opened(stream, now);
  take();
  ASSERT_EQ(only<SendFrame>().size(), 1U);
  EXPECT_TRUE(holds_alternative<rpc::Hello>(only<SendFrame>()[0].frame));
}

TEST_F(SessionTest, RegistersWhereTheCoordinatorIs) {
  connect();
  reply(here());
  ASSERT_EQ(only<SessionUp>().size(), 1U);
  EXPECT_EQ(session.coordinator(), only<SessionUp>()[0].coordinator);
  EXPECT_TRUE(session.send(rpc::StatusReport{}));
}

TEST_F(SessionTest, NothingIsSentBeforeItIsRegistered) {
  EXPECT_FALSE(session.send(rpc::StatusReport{}));
  connect();
  EXPECT_FALSE(session.send(rpc::StatusReport{}));
  take();
  EXPECT_TRUE(effects.empty());
}

TEST_F(SessionTest, GoesToTheCoordinatorThatAMasterNamesAtItsConfiguredAddress) {
  wait(0s);
  const NodeName other = peer() == "n1" ? "n2" : "n1";
  session.on_opened(stream, now);
  take();
  reply(elsewhere(other));
  EXPECT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_EQ(peer(), other);
}

TEST_F(SessionTest, ACoordinatorThatIsNotConfiguredIsNotGoneTo) {
  connect();
  reply(elsewhere("evil"));
  EXPECT_TRUE(only<OpenStream>().empty());
  wait(options.retry_cap - 1ms);
  EXPECT_TRUE(effects.empty()) << "a confused master is not asked in a busy loop";
  wait(1ms);
  EXPECT_EQ(only<OpenStream>().size(), 1U);
}

TEST_F(SessionTest, WaitsAtAMasterThatDoesNotKnowAndRegistersWhenItDoes) {
  connect();
  reply(rpc::HelloReply{});
  EXPECT_TRUE(effects.empty());
  wait(options.patience - 1ms);
  EXPECT_TRUE(effects.empty());
  reply(here());
  EXPECT_TRUE(session.registered());
}

TEST_F(SessionTest, GoesFromAMasterThatDoesNotKnowToTheOneItLearnsOf) {
  wait(0s);
  const NodeName other = peer() == "n3" ? "n1" : "n3";
  session.on_opened(stream, now);
  take();
  reply(rpc::HelloReply{});
  wait(100ms);
  reply(elsewhere(other));
  EXPECT_EQ(peer(), other);
}

TEST_F(SessionTest, AsksTheNextMasterWhenOneDoesNotKnowForLong) {
  wait(0s);
  const NodeName first = peer();
  session.on_opened(stream, now);
  take();
  reply(rpc::HelloReply{});
  wait(options.patience);
  EXPECT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_NE(peer(), first);
}

TEST_F(SessionTest, AConnectionThatIsNotMadeInTimeIsGivenUp) {
  wait(0s);
  const NodeName first = peer();
  const StreamId silent = stream;
  wait(options.connect_timeout);
  ASSERT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_EQ(only<CloseStream>()[0].stream, silent);
  EXPECT_NE(peer(), first);
  session.on_opened(silent, now);  // late
  take();
  EXPECT_TRUE(effects.empty());
}

TEST_F(SessionTest, AHelloThatIsNotAnsweredInTimeIsGivenUp) {
  connect();
  wait(options.reply_timeout);
  EXPECT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_EQ(only<OpenStream>().size(), 1U);
}

TEST_F(SessionTest, AMasterWhoseHostIsThereGetsItsTimeForTheHandshake) {
  wait(0s);
  opened();
  session.on_reached(stream, now);
  wait(options.reply_timeout - 1ms);
  EXPECT_TRUE(only<CloseStream>().empty());
  session.on_opened(stream, now);
  session.on_reached(stream, now);  // late, and of no matter
  take();
  EXPECT_EQ(only<SendFrame>().size(), 1U);
  EXPECT_EQ(session.deadline(), now + options.reply_timeout);
}

TEST_F(SessionTest, MastersThatAreSlowToAnswerGetMoreTimeUntilOneAnswers) {
  wait(0s);
  Duration patience = options.reply_timeout;
  for (std::size_t attempt = 1; attempt < 10; ++attempt) {
    opened();
    session.on_reached(stream, now);
    EXPECT_EQ(session.deadline() - now, patience);
    wait(patience);
    if (attempt % masters.size() == 0) patience = std::min(patience * 2, options.reply_timeout_cap);
  }
  EXPECT_EQ(patience, options.reply_timeout_cap);
  opened();
  session.on_opened(stream, now);
  EXPECT_EQ(session.deadline() - now, patience);  // for the reply as well
  take();
  reply(rpc::HelloReply{});
  wait(options.patience);  // it knows nobody: the next one is asked, and the old time holds again
  opened();
  session.on_reached(stream, now);
  EXPECT_EQ(session.deadline() - now, options.reply_timeout);
}

TEST_F(SessionTest, ASilentCoordinatorIsAskedLastAndNotBelievedToLead) {
  register_now();
  const NodeName silent = session.peer();
  wait(options.silence_max + options.heartbeat_interval);
  ASSERT_EQ(only<OpenStream>().size(), 1U);
  EXPECT_NE(peer(), silent);
  session.on_opened(stream, now);
  take();
  reply(elsewhere(silent));  // this one has not noticed yet
  EXPECT_TRUE(only<OpenStream>().empty());
  wait(options.patience);
  EXPECT_NE(peer(), silent);
}

TEST_F(SessionTest, RefusedConnectionsAreTriedAgainWithABackOffUpToTheCap) {
  wait(0s);
  Duration longest{};
  for (int attempt = 0; attempt < 20; ++attempt) {
    opened();
    session.on_closed(stream, "connection refused", now);
    const Duration pause = session.deadline() - now;
    EXPECT_GE(pause, options.retry_initial);
    EXPECT_LE(pause, 2 * options.retry_cap);
    longest = std::max(longest, pause);
    wait(pause);
  }
  EXPECT_GE(longest, options.retry_cap);
}

TEST_F(SessionTest, AllMastersAreAskedInTurn) {
  std::set<NodeName> asked;
  wait(0s);
  for (int attempt = 0; attempt < 3; ++attempt) {
    asked.insert(peer());
    session.on_closed(stream, "connection refused", now);
    wait(session.deadline() - now);
  }
  EXPECT_EQ(asked.size(), 3U);
}

TEST_F(SessionTest, ARefusalByAllIsFinal) {
  rpc::HelloReply no;
  no.refused = true;
  no.why = "another cluster";
  for (int asked = 0; asked < 10; ++asked) {
    now = std::max(now, session.deadline());
    connect();
    reply(no);
    if (!only<SessionRefused>().empty()) break;
    ASSERT_EQ(only<SessionRebuffed>().size(), 1U);
  }
  ASSERT_EQ(only<SessionRefused>().size(), 1U);
  EXPECT_NE(only<SessionRefused>()[0].why.find("another cluster"), std::string::npos);
  EXPECT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_FALSE(session.registered());
}

TEST_F(SessionTest, ACoordinatorOfAnEarlierReleaseEndsTheAgent) {
  connect();
  rpc::HelloReply old = here();
  old.state_version = kRelease0_11;
  reply(old);
  ASSERT_EQ(only<SessionRefused>().size(), 1U);
  EXPECT_TRUE(only<SessionRefused>()[0].why.ends_with("upgrade every node to 0.12 first"));
  EXPECT_FALSE(session.registered());
}

TEST_F(SessionTest, ARefusalAfterRegistrationIsFinalToo) {
  register_now();
  rpc::HelloReply no;
  no.refused = true;
  reply(no);
  EXPECT_EQ(only<SessionRefused>().size(), 1U);
  EXPECT_EQ(only<SessionDown>().size(), 1U);
}

TEST_F(SessionTest, SlackStretchesHeartbeatsUntilALeaseIsWanted) {
  register_now();
  const auto next_beat = [&](Duration after, std::uint32_t slack_ms) {
    wait(after);
    const rpc::Heartbeat beat = beats().at(0);
    EXPECT_EQ(beats().size(), 1U);
    session.on_frame(
        stream,
        rpc::HeartbeatAck{
            .sequence = beat.sequence, .sent_at_ns = beat.sent_at_ns, .slack_ms = slack_ms},
        now);
    return beat.slack_ms;
  };
  EXPECT_EQ(next_beat(0s, 1600), 0U);
  EXPECT_EQ(next_beat(400ms, 1600), 1600U);
  EXPECT_EQ(next_beat(2s, 1600), 1600U);
  EXPECT_TRUE(session.registered());
  failover::WantLease lease;
  lease.instance = 1;
  lease.wanted = true;
  lease.renew_every = 200ms;
  session.want(lease, now);
  EXPECT_EQ(next_beat(0s, 1600), 0U);
  EXPECT_EQ(next_beat(200ms, 1600), 0U);
}

TEST_F(SessionTest, SlackEndsWithTheRegistrationForWhichItWasGranted) {
  register_now();
  wait(0s);
  const rpc::Heartbeat beat = beats().at(0);
  session.on_frame(
      stream,
      rpc::HeartbeatAck{.sequence = beat.sequence, .sent_at_ns = beat.sent_at_ns, .slack_ms = 5000},
      now);
  reply(rpc::HelloReply{});
  reply(here());
  wait(0s);
  EXPECT_EQ(beats().at(0).slack_ms, 0U);
  wait(options.heartbeat_interval);
  EXPECT_EQ(beats().size(), 1U);
}

TEST_F(SessionTest, AnAgentWithoutLeasesLetsOthersReconnectFirst) {
  register_now();
  wait(0s);
  const rpc::Heartbeat beat = beats().at(0);
  session.on_frame(
      stream,
      rpc::HeartbeatAck{
          .sequence = beat.sequence, .sent_at_ns = beat.sent_at_ns, .reconnect_ms = 2000},
      now);
  const Instant lost = now;
  const NodeName next = session.coordinator() == "n2" ? "n3" : "n2";
  session.on_closed(stream, "reset", now);
  wait(500ms);
  session.on_leader_heard(next, 9, now);
  wait(499ms);
  EXPECT_TRUE(only<OpenStream>().empty());
  ASSERT_LT(session.deadline(), lost + 3s);
  wait(session.deadline() - now);
  EXPECT_EQ(peer(), next);
}

// The address of a master that is gone may belong to another cluster now, and be given back.
TEST_F(SessionTest, AMasterOfAnotherClusterEndsNoAgentThatBelongsToOne) {
  session.set_cluster_id("c1");
  rpc::HelloReply no;
  no.refused = true;
  no.why = "another cluster";
  no.cluster_id = "c2";
  int rebuffs = 0;
  Instant last = now;
  Duration pause{};
  for (int asked = 0; asked < 12; ++asked) {
    now = std::max(now, session.deadline());
    pause = now - std::exchange(last, now);
    connect();
    reply(no);
    ASSERT_TRUE(only<SessionRefused>().empty()) << asked;
    rebuffs += static_cast<int>(only<SessionRebuffed>().size());
  }
  EXPECT_EQ(rebuffs, 3) << "each master is said once";
  EXPECT_GE(pause, options.foreign_pause);
  EXPECT_NE(session.refusal().find("another cluster"), std::string::npos);
  now = std::max(now, session.deadline());
  connect();
  rpc::HelloReply ours = here();
  ours.cluster_id = "c1";
  reply(ours);
  EXPECT_TRUE(session.registered());
  EXPECT_EQ(session.refusal(), "");
}

TEST_F(SessionTest, AMasterThatRefusesIsSaidOnceWhileOthersWaitForACoordinator) {
  session.set_cluster_id("c1");
  rpc::HelloReply no;
  no.refused = true;
  no.why = "another cluster";
  no.cluster_id = "c2";
  rpc::HelloReply waits;
  waits.cluster_id = "c1";
  int refusals = 0;
  int rebuffs = 0;
  for (int asked = 0; asked < 12; ++asked) {
    now = std::max(now, session.deadline());
    connect();
    const bool refuses = session.peer() == "n2";
    reply(refuses ? no : waits);
    refusals += static_cast<int>(refuses);
    rebuffs += static_cast<int>(only<SessionRebuffed>().size());
  }
  EXPECT_GT(refusals, 2);
  EXPECT_EQ(rebuffs, 1);
}

// Masters that were all set up anew know nothing of what runs here, and would have it stopped.
TEST_F(SessionTest, ACoordinatorThatBeginsAnotherClusterIsNotRegisteredWith) {
  session.set_cluster_id("c1");
  for (const char* id : {"", "c2"}) {
    now = std::max(now, session.deadline());
    connect();
    rpc::HelloReply anew = here();
    anew.cluster_id = id;
    reply(anew);
    EXPECT_FALSE(session.registered()) << id;
    EXPECT_TRUE(only<SessionRefused>().empty()) << id;
    EXPECT_EQ(only<SessionRebuffed>().size(), 1U) << id;
    EXPECT_EQ(only<CloseStream>().size(), 1U) << id;
  }
}

TEST_F(SessionTest, AnAnswerThatIsOlderThanTheClustersIdIsOfNoOtherCluster) {
  connect();
  session.set_cluster_id("c1");
  reply(here());
  EXPECT_TRUE(session.registered());
}

TEST_F(SessionTest, MastersThatWereHeardOfAreAskedBesideTheConfiguredOnes) {
  session.on_masters_heard({{"n1", {"6.6.6.6", 6}}, {"n7", {"10.0.0.7", 7947}}});
  std::set<Address> asked;
  for (int i = 0; i < 4; ++i) {
    now = std::max(now, session.deadline());
    wait(0s);
    asked.insert(opened());
    session.on_closed(stream, "refused", now);
    take();
  }
  std::set<Address> all{{"10.0.0.7", 7947}};
  for (const auto& [name, address] : masters) all.insert(address);
  EXPECT_EQ(asked, all) << "what is configured is not changed by hearsay";
}

TEST_F(SessionTest, BeatsRegularlyWithItsOwnTimeInTheBeat) {
  register_now();
  wait(0s);
  ASSERT_EQ(beats().size(), 1U);
  EXPECT_EQ(beats()[0].sent_at_ns, now.time_since_epoch().count());
  ack(beats()[0]);
  wait(options.heartbeat_interval);
  ASSERT_EQ(beats().size(), 1U);
  EXPECT_EQ(beats()[0].sequence, 2U);
}

TEST_F(SessionTest, TheLeaseCountsFromTheSendingOfTheBeat) {
  register_now();
  wait(0s);
  const rpc::Heartbeat beat = beats()[0];
  const Instant sent = now;
  wait(300ms);
  ack(beat);
  EXPECT_EQ(session.lease().until(), sent + 2s);
}

TEST_F(SessionTest, AnAnswerToABeatNeverSentGrantsNothing) {
  register_now();
  wait(0s);
  const rpc::Heartbeat beat = beats()[0];
  const auto ns = now.time_since_epoch().count();
  for (const rpc::Heartbeat& lie :
       {rpc::Heartbeat{beat.sequence + 1, ns}, rpc::Heartbeat{0, ns},
        rpc::Heartbeat{beat.sequence, ns + 1},
        rpc::Heartbeat{beat.sequence, std::numeric_limits<std::int64_t>::max()}}) {
    ack(lie);
    EXPECT_FALSE(session.lease().held(now));
  }
  ack(beat);
  EXPECT_TRUE(session.lease().held(now));
}

TEST_F(SessionTest, MovesOnWhenTheCoordinatorIsSilent) {
  register_now();
  wait(options.silence_max - 1ms);
  EXPECT_TRUE(session.registered());
  wait(1ms);
  ASSERT_EQ(only<SessionDown>().size(), 1U);
  EXPECT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_EQ(only<OpenStream>().size(), 1U);
}

TEST_F(SessionTest, StaysWithACoordinatorThatAnswers) {
  register_now();
  for (int beat = 0; beat < 50; ++beat) {
    wait(beat == 0 ? 0s : options.heartbeat_interval);
    ASSERT_EQ(beats().size(), 1U);
    ack(beats()[0]);
  }
  EXPECT_TRUE(session.registered());
}

TEST_F(SessionTest, ABrokenStreamIsReplacedAtOnce) {
  register_now();
  const NodeName coordinator = session.coordinator();
  session.on_closed(stream, "reset", now);
  take();
  ASSERT_EQ(only<SessionDown>().size(), 1U);
  EXPECT_EQ(only<SessionDown>()[0].why, "reset");
  ASSERT_EQ(only<OpenStream>().size(), 1U);
  EXPECT_EQ(session.peer(), coordinator) << "a firewall may have reset it";
  session.on_closed(only<OpenStream>()[0].stream, "connection refused", now);
  wait(0s);
  EXPECT_EQ(only<OpenStream>().size(), 1U);
  EXPECT_NE(session.peer(), coordinator);
}

TEST_F(SessionTest, ACoordinatorThatStepsDownIsHeardUntilItKnowsAnother) {
  wait(0s);
  const NodeName first = peer();
  session.on_opened(stream, now);
  take();
  reply(here());
  reply(rpc::HelloReply{});
  ASSERT_EQ(only<SessionDown>().size(), 1U);
  EXPECT_FALSE(session.registered());
  reply(elsewhere(first == "n1" ? "n2" : "n1"));
  EXPECT_TRUE(only<SessionDown>().empty()) << "it was said before";
  EXPECT_EQ(only<OpenStream>().size(), 1U);
}

TEST_F(SessionTest, FramesOfAnOldStreamCountForNothing) {
  register_now();
  const StreamId old = stream;
  session.on_closed(old, "reset", now);
  session.on_frame(old, here(), now);
  EXPECT_FALSE(session.registered());
  session.on_closed(old, "again", now);
  take();
  EXPECT_EQ(only<SessionDown>().size(), 1U);
}

TEST_F(SessionTest, AMasterGoesToTheLeaderThatItKnowsItself) {
  register_now();
  const NodeName other = session.coordinator() == "n1" ? "n2" : "n1";
  session.on_coordinator(session.coordinator(), now);
  session.on_coordinator("", now);
  session.on_coordinator("unlisted", now);
  take();
  EXPECT_TRUE(effects.empty());
  session.on_coordinator(other, now);
  take();
  EXPECT_EQ(only<SessionDown>().size(), 1U);
  EXPECT_EQ(peer(), other);
}

}  // namespace
}  // namespace muster::agent
