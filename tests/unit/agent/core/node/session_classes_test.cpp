// Tests the classes that Session is composed of, without a Session.
#include <gtest/gtest.h>

#include "agent/core/node/heartbeats.h"
#include "agent/core/node/leader_rumors.h"
#include "agent/core/node/master_list.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct MasterListTest : testing::Test {
  static Address at(const char* host) { return {host, 7947}; }

  Instant now{100s};
  Rng rng{1};
  MasterList masters{{{"m1", at("a")}, {"m2", at("b")}}, rng};
};

TEST_F(MasterListTest, AReportedAddressWinsOverAConfiguredOneWhichWinsOverGossip) {
  masters.set_gossiped({{"m2", at("gossiped")}, {"m3", at("c")}});
  masters.set_reported({{"m1", at("reported")}});
  masters.set_reported({});
  EXPECT_EQ(masters.size(), 3U);
  EXPECT_TRUE(masters.address_of("m1") == at("reported"));
  EXPECT_TRUE(masters.address_of("m2") == at("b"));
  masters.set_gossiped({});
  EXPECT_FALSE(masters.address_of("m3"));
}

TEST_F(MasterListTest, AMasterOfThisClusterIsAlsoAskedAtItsGossipedAddress) {
  masters.set_gossiped({{"m2", at("moved")}}, {{"m2", at("moved")}});
  std::set<Address> asked;
  for (int i = 0; i < 3; ++i) asked.insert(masters.take_next().second);
  EXPECT_EQ(asked, (std::set{at("a"), at("b"), at("moved")}));
  EXPECT_TRUE(masters.on_refused("m1") && masters.on_refused("m2") && masters.all_refuse());
}

TEST_F(MasterListTest, MastersAreAskedInTurnAndALostCoordinatorIsSkipped) {
  const NodeName first = masters.take_next().first;
  const NodeName second = masters.take_next().first;
  EXPECT_NE(first, second);
  masters.avoid(first, now + 1s);
  EXPECT_EQ(masters.take_next().first, second);
  EXPECT_TRUE(masters.is_avoided(first, now));
  EXPECT_FALSE(masters.is_avoided(first, now + 1s));
}

TEST_F(MasterListTest, ACandidateIsAskedOnceUnlessItIsKnownOrTheSearchIsOver) {
  masters.add_candidate({"m1", at("a")});
  masters.add_candidate({"m3", at("c")});
  masters.add_candidate({"m3", at("c")});
  EXPECT_TRUE(masters.take_candidate() == MasterList::Entry("m3", at("c")));
  EXPECT_FALSE(masters.take_candidate());
  masters.add_candidate({"m4", at("d")});
  masters.on_registered();
  EXPECT_FALSE(masters.take_candidate());
}

TEST_F(MasterListTest, RefusalsCountOnceForEachMasterUntilOneAccepts) {
  EXPECT_TRUE(masters.on_refused("m1"));
  EXPECT_FALSE(masters.on_refused("m1"));
  EXPECT_FALSE(masters.all_refuse());
  EXPECT_TRUE(masters.on_refused("m2"));
  EXPECT_TRUE(masters.all_refuse());
  masters.on_accepted();
  EXPECT_FALSE(masters.all_refuse());
}

struct HeartbeatsTest : testing::Test {
  rpc::HeartbeatAck answer_next() {
    const rpc::Heartbeat beat = heartbeats.take_next(now);
    return {.sequence = beat.sequence, .sent_at_ns = beat.sent_at_ns};
  }

  Instant now{100s};
  Heartbeats heartbeats{500ms, 2s};
};

TEST_F(HeartbeatsTest, OnlyAnAnswerToASentHeartbeatIsValid) {
  rpc::HeartbeatAck ack = answer_next();
  EXPECT_TRUE(heartbeats.is_valid(ack, now));
  EXPECT_FALSE(heartbeats.is_valid(ack, now - 1ms));
  ++ack.sequence;
  EXPECT_FALSE(heartbeats.is_valid(ack, now));
}

TEST_F(HeartbeatsTest, SlackExtendsTheIntervalAndTheAllowedSilence) {
  rpc::HeartbeatAck ack = answer_next();
  ack.slack_ms = 1000;
  EXPECT_FALSE(heartbeats.on_ack(ack, now));
  EXPECT_EQ(heartbeats.interval(), 1500ms);
  EXPECT_FALSE(heartbeats.is_coordinator_silent(now + 3999ms));
  EXPECT_TRUE(heartbeats.is_coordinator_silent(now + 4s));
  EXPECT_TRUE(heartbeats.on_ack(answer_next(), now)) << "the slack is withdrawn";
}

TEST_F(HeartbeatsTest, AWantedLeaseOverridesSlackAndTheReconnectWait) {
  rpc::HeartbeatAck ack = answer_next();
  ack.slack_ms = ack.reconnect_ms = 1000;
  EXPECT_FALSE(heartbeats.on_ack(ack, now));
  EXPECT_EQ(heartbeats.reconnect_wait(), 1s);
  const failover::WantLease wish{.instance = 7, .wanted = true, .renew_every = 100ms};
  EXPECT_TRUE(heartbeats.want(wish));
  EXPECT_FALSE(heartbeats.want(wish));
  EXPECT_EQ(heartbeats.interval(), 100ms);
  EXPECT_EQ(heartbeats.reconnect_wait(), 0s);
  EXPECT_EQ(heartbeats.take_next(now).leases.size(), 1U);
}

TEST(LeaderRumorsTest, ThePauseBetweenRumorsDoublesUntilTheAgentIsRegistered) {
  const Instant now{100s};
  LeaderRumors rumors(1s, 16s);
  EXPECT_TRUE(rumors.admit(now));
  EXPECT_TRUE(rumors.admit(now + 1s));
  EXPECT_FALSE(rumors.admit(now + 2s));
  rumors.on_registered(now + 1s);
  EXPECT_TRUE(rumors.admit(now + 2s));
}

TEST(LeaderRumorsTest, OnlyTheAnswerToTheNewHeartbeatDisprovesARumor) {
  const Instant now{100s};
  LeaderRumors rumors(1s, 16s);
  rumors.begin_doubt("m2", 5, now + 1s);
  rumors.on_ack(4);
  EXPECT_EQ(rumors.take_due_successor(now), "");
  EXPECT_EQ(rumors.take_due_successor(now + 1s), "m2");
  rumors.begin_doubt("m2", 6, now + 2s);
  rumors.on_ack(6);
  EXPECT_EQ(rumors.deadline(), kNever);
}

}  // namespace
}  // namespace muster::agent
