// Tests the classes that Master is composed of, without a Master.
#include <gtest/gtest.h>

#include "agent/core/master/command_preparation.h"
#include "agent/core/master/master.h"
#include "tests/unit/alerting/example_configs.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct MasterClassesTest : testing::Test {
  MasterClassesTest() {
    options.masters = {{"n1", {"10.0.0.1", 1}}, {"n2", {"10.0.0.2", 1}}, {"n3", {"10.0.0.3", 1}}};
    options.alerts.config = alerting::webhooks_to({"hook"});
  }
  static rpc::HelloReply blank() {
    rpc::HelloReply reply;
    reply.blank = true;
    return reply;
  }

  Instant now{100s};
  WallTime wall{1000s};
  MasterOptions options;
  ClusterState state;
  std::vector<Effect> effects;
  Emit emit = [this](Effect effect) { effects.push_back(std::move(effect)); };
};

TEST_F(MasterClassesTest, OneLineStandsForMostNewInstancesButNotForAReplacement) {
  state.events.push_back({1, wall, "placed", "instance/1"});
  DecisionNotices notices;
  PlaceInstance place;
  for (int i = 0; i < 32; ++i) ASSERT_TRUE(notices.of({place, wall}, state));
  EXPECT_FALSE(notices.summary());
  for (int i = 0; i < 8; ++i) ASSERT_FALSE(notices.of({place, wall}, state));
  place.replaces = 7;
  EXPECT_TRUE(notices.of({place, wall}, state));
  EXPECT_NE(notices.summary().value().text.find("placed, 8 more"), std::string::npos);
}

TEST_F(MasterClassesTest, ABatchIsDoneWithItsLastProposal) {
  Proposals proposals({});
  const auto numbered = proposals.begin({{InBatch{7}, "a", {}}, {InBatch{7}, "b", {}}});
  EXPECT_EQ(numbered, (Proposals::Numbered{{1, "a"}, {2, "b"}}));
  EXPECT_FALSE(proposals.take(0)) << "another master's";
  EXPECT_TRUE(proposals.take(1));
  EXPECT_FALSE(proposals.take(1)) << "taken already";
  EXPECT_FALSE(proposals.count_done(7));
  EXPECT_TRUE(proposals.count_done(7));
}

TEST_F(MasterClassesTest, GatheredWritesAreDueSinceTheFirst) {
  Proposals proposals({});
  for (std::size_t i = 1; i <= Proposals::kGatheredMax; ++i)
    EXPECT_EQ(proposals.gather({LocalWrite{i}, "", {}}, now + 1ms * (i - 1)),
              i == Proposals::kGatheredMax);
  EXPECT_EQ(proposals.deadline(), now);
  EXPECT_EQ(proposals.take_gathered().size(), Proposals::kGatheredMax);
  EXPECT_EQ(proposals.deadline(), kNever);
}

TEST_F(MasterClassesTest, OnlyTheLastConfirmationOfATermCounts) {
  QuorumReads reads;
  const std::uint64_t first = reads.add(QuorumReads::Confirmation::Leases);
  const std::uint64_t second = reads.add(QuorumReads::Confirmation::Leases);
  EXPECT_FALSE(reads.confirmation(first));
  EXPECT_EQ(reads.confirmation(second), QuorumReads::Confirmation::Leases);
  reads.end_term();
  EXPECT_FALSE(reads.confirmation(second));
}

TEST_F(MasterClassesTest, ASharedStateDoesNotChange) {
  Replica replica;
  const auto before = replica.share();
  ASSERT_TRUE(replica.apply(1, Command{ClusterFormed{"id"}}));
  EXPECT_EQ(before->id, "");
  EXPECT_EQ(replica.state().id, "id");
}

TEST_F(MasterClassesTest, TheQuorumIsLostAfterTheTimeoutAndNeverOnASpare) {
  LeaderWatch leader("n1", 3s, std::nullopt, wall, now);
  EXPECT_FALSE(leader.update(false, now + 10s));
  EXPECT_EQ(leader.deadline(), now + 13s);
  EXPECT_TRUE(leader.update(true, now + 13s));
  EXPECT_TRUE(leader.on_leader(2, "n2", wall, now + 14s));
  EXPECT_TRUE(leader.update(true, now + 14s));
  EXPECT_FALSE(leader.is_quorum_lost());
}

TEST_F(MasterClassesTest, AMasterBrieflyReconnectsToALeaderWhoseStreamBroke) {
  LeaderWatch leader("n1", 3s, std::nullopt, wall, now);
  leader.on_leader(2, "n2", wall, now);
  EXPECT_FALSE(leader.on_stream_lost("n3", now));
  ASSERT_TRUE(leader.on_stream_lost("n2", now));
  int reconnects = 0;
  while (leader.deadline() != kNever)
    reconnects += leader.take_reconnect(leader.deadline()) ? 1 : 0;
  EXPECT_EQ(reconnects, 20);
}

TEST_F(MasterClassesTest, AStreamThatBrokeLongAgoDoesNotDateTheLossOfTheLeader) {
  LeaderWatch leader("n1", 3s, std::nullopt, wall, now);
  leader.on_leader(2, "n2", wall, now);
  ASSERT_TRUE(leader.on_stream_lost("n2", now));
  leader.on_leader(0, "", wall, now + 1h);
  EXPECT_EQ(leader.lost_at(), now + 1h);
}

TEST_F(MasterClassesTest, WritesAreRefusedOnlyWhenMostDisksFail) {
  std::vector<ServerView> servers(3);
  for (ServerView& server : servers) server.voter = true;
  DiskQuorum disks;
  servers[0].disk_failing = true;
  disks.update(servers, now);
  EXPECT_FALSE(disks.is_lost());
  servers[1].disk_failing = true;
  disks.update(servers, now);
  EXPECT_FALSE(disks.is_lost_for(1s, now));
  EXPECT_TRUE(disks.is_lost_for(1s, now + 1s));
}

TEST_F(MasterClassesTest, AMajorityOfBlankMastersFoundsAClusterUnlessOneHasALog) {
  using Verdict = ClusterFormation::Verdict;
  StreamIds ids;
  MasterLinks links({}, {}, ids);
  for (const bool one_has_a_log : {false, true}) {
    ClusterFormation formation("n1", 3, "", links, emit);
    EXPECT_EQ(formation.on(LinkAnswered{"n2", blank()}, now), Verdict::Wait);
    if (one_has_a_log) {
      EXPECT_EQ(formation.on(LinkAnswered{"n3", {}}, now), Verdict::Wait);
    }
    EXPECT_EQ(formation.tick(now + 1s), one_has_a_log ? Verdict::Wait : Verdict::Found);
  }
}

TEST_F(MasterClassesTest, OnlyTheCoordinatorChangesVotersAndRefusesAnUnknownName) {
  Electorate electorate(options.masters, "n1");
  failover::RaftEngine engine(options.raft, master_id("n1"), "10.0.0.1:1", {}, {}, 1, now);
  Coordinator coordinator({}, "n1");
  std::vector<Code> refusals;
  VoterChanges voters("n1", electorate, emit, [&](const Origin&, const Result<Outcome>& result) {
    refusals.push_back(result.error().code);
  });
  voters.request({state, engine, coordinator}, LocalWrite{1}, rpc::MasterChange::Remove, "n9", now);
  coordinator.begin(1, "", now);
  voters.request({state, engine, coordinator}, LocalWrite{2}, rpc::MasterChange::Remove, "n9", now);
  EXPECT_EQ(refusals, (std::vector{Code::Unavailable, Code::NotFound}));
}

TEST_F(MasterClassesTest, ATokenExpiresByTheCoordinatorsClock) {
  const Electorate electorate(options.masters, "n1");
  PutToken put;
  put.token.expires = wall + 1h;
  Command command{put, wall};
  const CommandPreparation preparation({options, state, electorate, *options.alerts.config, ""});
  ASSERT_TRUE(preparation.prepare(command, {}, wall + 5min));
  EXPECT_EQ(get<PutToken>(command.body).token.expires, wall + 65min);
}

TEST_F(MasterClassesTest, AMissingKeyIsReportedOnce) {
  state.secrets["s"].versions.push_back(
      {1, wall, "", {"key", std::make_shared<const std::string>("x")}});
  SecretUpkeep upkeep(options.coordinator.vault, emit);
  for (int i = 0; i < 2; ++i) {
    upkeep.mark_due();
    EXPECT_FALSE(upkeep.step(state, Electorate(options.masters, "n1"), false));
  }
  EXPECT_NE(upkeep.lacks_keys(), "");
  EXPECT_EQ(effects.size(), 1U);
}

TEST_F(MasterClassesTest, ARotationTakesOneStepAtATimeAndOnlyOnTheCoordinator) {
  const Sightings sightings;
  CoordinatorEffects sent;
  AgentSessions sessions(options.coordinator, "n1", sightings, sent, {});
  const Issuing issuing(options.issuing);
  const WallAnchor anchor;
  KeyRotation rotation(issuing, sessions, anchor, emit);
  state.gossip_keys = {1, {{"old", "a"}, {"new", "b"}}, "old"};
  const auto steps = [&] {
    rotation.mark_due();
    return rotation.step(state, now).has_value();
  };
  EXPECT_FALSE(steps());
  sessions.begin(1, now);
  EXPECT_TRUE(steps());
  EXPECT_FALSE(steps());  // the first step is not applied yet
  EXPECT_EQ(rotation.views().size(), 1U);
  rotation.on_done(false);
  EXPECT_TRUE(steps());
}

TEST_F(MasterClassesTest, TheAlertingConfigurationIsReadOnceForEachChange) {
  MasterAlerts alerts(options, "n1", emit);
  EXPECT_TRUE(alerts.follow_configuration(state));
  EXPECT_FALSE(alerts.follow_configuration(state));
  alerting::DeliveryOptions other = options.alerts;
  other.external_url = "http://other";
  alerts.on_settings(other, state);
  EXPECT_TRUE(alerts.follow_configuration(state));
  EXPECT_EQ(alerts.in_force().external_url, "http://other");
}

}  // namespace
}  // namespace muster::agent
