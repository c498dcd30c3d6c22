#include "coordinator_fixture.h"

namespace muster::agent {
namespace {

// --- heartbeats ---

TEST_F(CoordinatorTest, AHeartbeatIsAnsweredWithALeaseOfThisTerm) {
  begin(9);
  see("n2");
  connect(2, "n2");
  coordinator.on_heartbeat(2, {5, 12345}, now);
  take();
  ASSERT_EQ(sent<rpc::HeartbeatAck>(2).size(), 1U);
  EXPECT_EQ(sent<rpc::HeartbeatAck>(2)[0], (rpc::HeartbeatAck{5, 12345, 9, 2000}));
}

TEST_F(CoordinatorTest, AHeartbeatAndItsAnswerSayWhatTheTwoClocksSay) {
  const WallTime noon = std::chrono::sys_days{std::chrono::year{2026} / 11 / 21} + 12h;
  const WallAnchor wall{now, noon};
  begin(9);
  see("n2");
  connect(2, "n2");
  EXPECT_TRUE(coordinator.sessions().clocks(wall).empty());  // it has not said
  rpc::Heartbeat beat{5, 12345};
  beat.clock = noon + 24h;
  coordinator.on_heartbeat(2, beat, now, noon);
  take();
  ASSERT_EQ(sent<rpc::HeartbeatAck>(2).size(), 1U);
  EXPECT_EQ(sent<rpc::HeartbeatAck>(2)[0].clock, noon);
  const std::vector<ClockReading> clocks = coordinator.sessions().clocks(wall);
  ASSERT_EQ(clocks.size(), 1U);
  EXPECT_EQ(clocks[0].node, "n2");
  EXPECT_FALSE(clocks[0].master);
  EXPECT_EQ(clocks[0].there - clocks[0].here, 24h);
}

TEST_F(CoordinatorTest, ASilentAgentIsCutOffAndABeatingOneIsNot) {
  begin();
  see("n2");
  see("n3");
  connect(2, "n2");
  connect(4, "n3");
  settle();
  for (int seconds = 0; seconds < 6; ++seconds) {
    now += 1s;
    coordinator.on_heartbeat(4, {1, 1}, now);
    coordinator.step(state, WallTime{}, now);
    take();
  }
  ASSERT_EQ(only<CloseStream>().size(), 1U);
  EXPECT_EQ(only<CloseStream>()[0].stream, 2U);
  EXPECT_EQ(coordinator.sessions().all().size(), 1U);
}

// --- verdicts ---

TEST_F(CoordinatorTest, WhatMembershipSaysBecomesCommands) {
  with_web();
  see("n2", MemberState::Suspect);
  auto batch = step();
  ASSERT_TRUE(batch);
  ASSERT_EQ(within<NodeSuspected>(*batch).size(), 1U);
  EXPECT_EQ(within<NodeSuspected>(*batch)[0].evidence, "because");
  commit(*batch);
  see("n2", MemberState::Failed);
  batch = step();
  ASSERT_TRUE(batch);
  EXPECT_EQ(within<NodeFailed>(*batch).size(), 1U);
  commit(*batch);
  EXPECT_TRUE(state.placements.at(1).lost);
}

struct Contradicted : CoordinatorTest {
  void SetUp() override {
    with_web();
    beat_for(400ms);
    see("n2", MemberState::Failed);
    settle();
  }
  void beat_for(Duration time) {
    for (const Instant end = now + time; now < end; settle())
      coordinator.on_heartbeat(2, {1, 1}, now += 400ms);
  }
  [[nodiscard]] bool lost() const { return state.placements.at(1).lost; }
};

TEST_F(Contradicted, VerdictsThatAreRefutedWhileHeartbeatsGoOnMoveNothing) {
  for (int verdict = 0; verdict < 3; ++verdict) {
    beat_for(4s);
    ASSERT_FALSE(lost());
    see("n2");
    see("n2", MemberState::Failed);
  }
}

TEST_F(Contradicted, AVerdictCountsWhenTheHeartbeatsEnd) {
  ASSERT_EQ(coordinator.deadline(), now + 750ms);
  now += 750ms;
  settle();
  EXPECT_TRUE(lost());
}

TEST_F(Contradicted, AVerdictCountsAtOnceWhenTheStreamEnds) {
  ASSERT_FALSE(lost());
  coordinator.on_closed(2);
  settle();
  EXPECT_TRUE(lost());
}

TEST_F(Contradicted, WhomNobodyElseReachesHasFailedAfterFiveSeconds) {
  beat_for(4800ms);
  ASSERT_FALSE(lost());
  beat_for(400ms);
  EXPECT_TRUE(lost());
}

TEST_F(CoordinatorTest, BatchesOfALargeClusterKeepTheirDistanceAndTakeAllThatCameMeanwhile) {
  for (int i = 2; i < 1002; ++i) {
    const NodeName name = "n" + std::to_string(i);
    ASSERT_TRUE(failover::apply(state, ++index, Command{NodeUp{registration(name).info}, {}, {}}));
  }
  begin();
  settle();
  for (const char* name : {"n2", "n3"}) {
    see(name, MemberState::Failed);
    EXPECT_FALSE(step());
  }
  ASSERT_EQ(coordinator.deadline(), now + 25ms);
  now = coordinator.deadline();
  const auto batch = step();
  ASSERT_TRUE(batch);
  EXPECT_EQ(within<NodeFailed>(*batch).size(), 2U);
}

TEST_F(CoordinatorTest, ARevokedNodeHasFailedWhenItsStreamIsCutWhateverMembershipSees) {
  with_web();
  state.revoked["serial"] = {.node = "n2", .at = {}, .by = "admin", .expires = {}};
  coordinator.on_state(state);
  EXPECT_FALSE(step().has_value());  // somebody there has proved to be n2
  coordinator.on_closed(2);
  coordinator.on_state(state);
  const auto batch = step();
  ASSERT_TRUE(batch);
  ASSERT_EQ(within<NodeFailed>(*batch).size(), 1U);
  EXPECT_EQ(within<NodeFailed>(*batch)[0].evidence, "its certificate is revoked");
  commit(*batch);
  EXPECT_TRUE(state.placements.at(1).lost);
  settle();
  state.certificates["n2"].serial = "another";  // it joined anew
  connect(4, "n2", {status(1, Phase::Ready)});
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  coordinator.on_closed(4);
  coordinator.on_state(state);
  EXPECT_FALSE(step().has_value());
}

TEST_F(CoordinatorTest, AFailureAndItsReplacementAreOneBatch) {
  with_web();
  see("n3");
  connect(4, "n3");
  settle();
  see("n2", MemberState::Failed);
  const auto batch = step();
  ASSERT_TRUE(batch);
  EXPECT_EQ(within<NodeFailed>(*batch).size(), 1U);
  ASSERT_EQ(within<PlaceInstance>(*batch).size(), 1U);
  EXPECT_EQ(within<PlaceInstance>(*batch)[0].node, "n3");
}

TEST_F(CoordinatorTest, ANodeThatLeavesIsNoFailure) {
  with_web();
  see("n2", MemberState::Left);
  const auto batch = step();
  ASSERT_TRUE(batch);
  EXPECT_EQ(within<NodeLeft>(*batch).size(), 1U);
  EXPECT_TRUE(within<NodeFailed>(*batch).empty());
}

// Gossip says that n2 has left, and its agent has just sent a heartbeat.
struct UnannouncedLeave : CoordinatorTest {
  void SetUp() override {
    with_web();
    rpc::Register current = registration("n2", {status(1, Phase::Ready)});
    current.info.state_version = kStateVersion;
    coordinator.on_register(2, current, now);
    settle();
    coordinator.on_heartbeat(2, {1, 1}, now);
    see("n2", MemberState::Left);
    settle();
    ASSERT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  }
};

TEST_F(UnannouncedLeave, CostsNoInstanceWhenItIsRefuted) {
  see("n2");
  now += 1s;
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  EXPECT_EQ(state.placements.at(1).status.phase, Phase::Ready);
}

TEST_F(UnannouncedLeave, CountsWhenTheAgentAnnouncesIt) {
  coordinator.on_shutdown_notice(2, ShutdownNotice{});
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Left);
}

TEST_F(UnannouncedLeave, CountsWhenTheHeartbeatsEnd) {
  now += 1s;
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Left);
}

TEST_F(CoordinatorTest, ASuspicionKeepsItsEvidenceWhenItIsRefutedBeforeItIsProposed) {
  with_web();
  coordinator.on_sighting("n2", {MemberState::Suspect, "no ack"});
  coordinator.on_sighting("n2", {MemberState::Alive, ""});
  const auto batch = step();
  ASSERT_TRUE(batch);
  EXPECT_EQ(within<NodeSuspected>(*batch)[0].evidence, "no ack");
}

TEST_F(CoordinatorTest, ANodeOnRecordThatNobodySeesHasFailedAfterTenSeconds) {
  with_web();
  Coordinator successor(options, "n1");
  successor.begin(2, "", now);
  std::vector<Command> proposed;
  const auto run_to = [&](Instant when) {
    now = when;
    successor.step(state, WallTime{}, now);
    for (const CoordinatorEffect& effect : successor.take_effects()) {
      const auto* batch = std::get_if<ProposeBatch>(&effect);
      if (batch == nullptr) continue;
      for (const Command& command : batch->commands) {
        proposed.push_back(command);
        EXPECT_TRUE(failover::apply(state, ++index, command));
      }
      successor.on_batch_done(batch->batch);
    }
  };
  const Instant began = now;
  run_to(began);
  run_to(began + 9999ms);
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  EXPECT_LE(successor.deadline(), began + 10s);
  run_to(began + 10s);
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Failed);
}

// Gossip reaches it, and streams do not: a firewall, or a list of masters that are gone.
TEST_F(CoordinatorTest, ANodeThatLivesWithoutBeingRegisteredIsCutOffUntilItIsBack) {
  with_web();
  coordinator.on_closed(2);
  settle();
  now += options.unheard_max - 1ms;
  settle();
  EXPECT_FALSE(state.nodes.at("n2").cut_off) << "a restart is no news";
  now += 1ms;
  EXPECT_LE(coordinator.deadline(), now);
  settle();
  EXPECT_TRUE(state.nodes.at("n2").cut_off);
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  EXPECT_FALSE(state.placements.at(1).lost) << "what runs there goes on";
  now += 60s;
  EXPECT_FALSE(step()) << "it is said once";
  connect(4, "n2", {status(1, Phase::Ready)});
  settle();
  EXPECT_FALSE(state.nodes.at("n2").cut_off);
}

struct Expected : CoordinatorTest {
  void restart(std::uint32_t within_ms) {
    with_web();
    see("n3");
    connect(4, "n3");
    settle();
    coordinator.on_shutdown_notice(2, ShutdownNotice{within_ms});
    const auto batch = step();
    ASSERT_TRUE(batch);
    EXPECT_TRUE(sent<ShutdownNotice>(2).empty()) << "the masters do not know it yet";
    commit(*batch);
    ASSERT_EQ(sent<ShutdownNotice>(2), std::vector<ShutdownNotice>{{within_ms}});
    settle();
    EXPECT_EQ(sent<ShutdownNotice>(2).size(), 0U) << "said once";
    coordinator.on_closed(2);
    see("n2", MemberState::Suspect);
    see("n2", MemberState::Failed);
    settle();
  }
};

TEST_F(Expected, AnAgentThatRestartsIsWaitedForForAsLongAsItSays) {
  restart(10'000);
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  EXPECT_FALSE(state.placements.at(1).lost);
  EXPECT_EQ(coordinator.deadline(), std::min(coordinator.deadline(), now + 10s));
  now += 9999ms;
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  now += 1ms;
  const auto batch = step();
  ASSERT_TRUE(batch);
  EXPECT_EQ(within<NodeFailed>(*batch).size(), 1U);
  EXPECT_EQ(within<PlaceInstance>(*batch).size(), 1U);
}

TEST_F(Expected, WhoIsBackInTimeAndFailsThenIsReplacedAtOnce) {
  restart(10'000);
  now += 2s;
  see("n2");
  coordinator.on_agent(5, "n2", now);
  rpc::Register again = registration("n2", {status(1, Phase::Ready)});
  again.info.boot = "boot-2";
  coordinator.on_register(5, again, now);
  settle();
  EXPECT_FALSE(state.nodes.at("n2").shutdown_notice);
  EXPECT_EQ(state.placements.size(), 1U) << "nothing was moved";
  see("n2", MemberState::Failed);
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Failed);
}

TEST_F(Expected, WhoIsBackJustBeforeASuspicionRunsOutIsStillWaitedFor) {
  restart(10'000);
  see("n2", MemberState::Suspect);
  coordinator.on_agent(5, "n2", now);
  rpc::Register again = registration("n2", {status(1, Phase::Ready)});
  again.info.boot = "boot-2";
  coordinator.on_register(5, again, now);
  settle();
  see("n2", MemberState::Failed);  // its refutation is on the way
  settle();
  EXPECT_EQ(state.nodes.at("n2").state, NodeState::Alive);
  see("n2");
  now += 1s;
  settle();
  EXPECT_FALSE(state.nodes.at("n2").shutdown_notice);
  EXPECT_EQ(state.placements.size(), 1U) << "nothing was moved";
}

TEST_F(Expected, ANewCoordinatorWaitsForItToo) {
  restart(10'000);
  Coordinator successor(options, "n1");
  successor.begin(2, "", now);
  successor.on_sighting("n2", {MemberState::Failed, ""});
  successor.step(state, WallTime{}, now);
  for (const CoordinatorEffect& effect : successor.take_effects()) {
    const auto* batch = std::get_if<ProposeBatch>(&effect);
    EXPECT_TRUE(batch == nullptr || within<NodeFailed>(*batch).empty());
  }
  EXPECT_LE(successor.deadline(), now + 10s);
}

TEST_F(CoordinatorTest, TheCoordinatorNeverFailsItself) {
  begin();
  connect(2, "n1");
  settle();
  see("n1", MemberState::Failed);
  now += 20s;
  coordinator.on_heartbeat(2, {1, 1}, now);
  settle();
  EXPECT_EQ(state.nodes.at("n1").state, NodeState::Alive);
}

}  // namespace
}  // namespace muster::agent
