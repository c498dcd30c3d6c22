// Tests how the coordinator of a cluster with more than ten nodes detects dead nodes: it asks other
// agents, the witnesses, to ping them.
#include "agent/core/coordinator/witnesses.h"

#include "agent/core/coordinator/agent_pacing.h"
#include "coordinator_fixture.h"

namespace muster::agent {
namespace {

// Node n7 is on stream 7, and so on. The nodes are spread over four zones. The test answers for the
// witnesses.
struct WitnessesTest : CoordinatorTest {
  static NodeName name_of(StreamId stream) { return "n" + std::to_string(stream); }
  static std::string zone_of(StreamId stream) { return std::to_string(stream % 4); }

  void form(StreamId nodes) {
    begin();
    for (StreamId stream = 1; stream <= nodes; ++stream) {
      rpc::Register made = registration(name_of(stream));
      made.info.zone = zone_of(stream);
      see(name_of(stream));
      coordinator.on_agent(stream, name_of(stream), now);
      coordinator.on_register(stream, made, now);
      beating.insert(stream);
    }
    pass(1s);
    ASSERT_EQ(state.nodes.size(), nodes);
  }
  void kill(StreamId stream) {
    power_off(stream);
    coordinator.on_closed(stream);
  }
  void power_off(StreamId stream) {
    beating.erase(stream);
    dead.insert(name_of(stream));
  }
  void answer(StreamId witness, const rpc::WitnessRequest& request) {
    requests.emplace_back(witness, request);
    rpc::WitnessReport report{request.id};
    for (const rpc::WitnessTarget& target : request.targets) {
      const bool misses = dead.contains(target.node) && !reaches(witness, target);
      (misses ? report.missed : report.reached).push_back(target.node);
    }
    reports.emplace(now + (report.missed.empty() ? 0ms : 200ms), std::pair(witness, report));
  }
  // Advances the time in steps of 5 ms. The nodes' heartbeats are spread over the heartbeat
  // interval.
  void pass(Duration time) {
    for (const Instant end = now + time; now < end; now += 5ms, ++ticks) {
      for (const StreamId stream : beating) {
        if (ticks % 80 == stream * 7 % 80)
          coordinator.on_heartbeat(stream, {ticks, now.time_since_epoch().count()}, now);
      }
      while (!reports.empty() && reports.begin()->first <= now) {
        const auto [witness, report] = reports.extract(reports.begin()).mapped();
        if (reporting && beating.contains(witness))
          coordinator.on_witness_report(witness, report, now);
      }
      const auto batch = step();
      for (const SendFrame& sent : only<SendFrame>()) {
        if (const auto* request = get_if<rpc::WitnessRequest>(&sent.frame))
          answer(sent.stream, *request);
      }
      if (!batch) continue;
      if (auto failures = within<NodeFailed>(*batch); !failures.empty())
        verdicts.push_back(std::move(failures));
      commit(*batch);
    }
  }

  std::uint64_t ticks = 0;
  bool reporting = true;
  std::set<StreamId> beating;
  std::set<NodeName> dead;
  std::function<bool(StreamId, const rpc::WitnessTarget&)> reaches = [](auto&&...) {
    return false;
  };
  std::vector<std::pair<StreamId, rpc::WitnessRequest>> requests;
  std::multimap<Instant, std::pair<StreamId, rpc::WitnessReport>> reports;
  std::vector<std::vector<NodeFailed>> verdicts;  // by batch
};

TEST_F(WitnessesTest, AKilledNodeFailsAfterFourRoundsWithoutAnyGossip) {
  form(20);
  EXPECT_TRUE(requests.empty());
  kill(7);
  pass(795ms);
  EXPECT_TRUE(verdicts.empty());
  pass(50ms);
  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(verdicts[0].at(0).node, "n7");
  EXPECT_NE(verdicts[0][0].evidence.find("witnesses did not reach it for 0.8"), std::string::npos);
  ASSERT_EQ(requests.size(), 4 * Witnesses::kAsked);
  std::map<std::uint64_t, std::set<std::string>> zones;
  for (const auto& [witness, request] : requests) {
    EXPECT_NE(witness, 1U) << "the coordinator has lost the stream, and is no witness";
    EXPECT_EQ(request.targets.at(0).over_tcp, request.id != requests[0].second.id);
    zones[request.id].insert(zone_of(witness));
  }
  for (const auto& [round, asked] : zones) EXPECT_EQ(asked.size(), 4U);
}

TEST_F(WitnessesTest, ANodeWithoutPowerStaysFailedAlthoughItsStreamIsOpen) {
  form(20);
  power_off(7);
  pass(1600ms);
  ASSERT_EQ(verdicts.size(), 1U);
  pass(1s);
  EXPECT_EQ(state.nodes.at("n7").state, NodeState::Failed);
  dead.clear();
  beating.insert(7);
  pass(500ms);
  EXPECT_EQ(state.nodes.at("n7").state, NodeState::Alive);
}

TEST_F(WitnessesTest, ANodeThatIsKilledBeforeItRegistersOnItsStandbyStreamFails) {
  form(20);
  beating.erase(7);
  coordinator.on_closed(7);
  coordinator.on_agent(107, "n7", now);
  pass(1s);
  ASSERT_TRUE(verdicts.empty());
  dead.insert("n7");
  coordinator.on_closed(107);
  pass(900ms);
  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(verdicts[0].at(0).node, "n7");
}

TEST_F(WitnessesTest, TheEndOfASecondStreamOfARegisteredNodeOpensNoCase) {
  form(20);
  coordinator.on_agent(107, "n7", now);
  coordinator.on_closed(107);
  pass(1s);
  EXPECT_TRUE(requests.empty());
}

TEST_F(WitnessesTest, OneWitnessThatReachesTheNodeEndsTheCase) {
  form(20);
  reaches = [](StreamId witness, const rpc::WitnessTarget& target) {
    return witness % 4 == 2 && target.over_tcp;
  };
  kill(7);
  pass(3s);
  EXPECT_TRUE(verdicts.empty());
  EXPECT_EQ(requests.size(), 2 * Witnesses::kAsked);
}

TEST_F(WitnessesTest, LateGossipThatAKilledNodeIsAliveOnlyRestartsTheCase) {
  form(20);
  kill(7);
  pass(500ms);
  see("n7");
  pass(795ms);
  EXPECT_TRUE(verdicts.empty());
  pass(100ms);
  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(verdicts[0].at(0).node, "n7");
}

TEST_F(WitnessesTest, AHeartbeatEndsTheCase) {
  form(20);
  dead.insert("n7");  // its gossip port is blocked
  see("n7", MemberState::Suspect);
  pass(3s);
  EXPECT_FALSE(requests.empty());
  EXPECT_TRUE(verdicts.empty());
}

TEST_F(WitnessesTest, ASuspectIsAskedItselfBeforeItsNextHeartbeatIsDue) {
  form(20);
  see("n7", MemberState::Suspect);
  step();
  ASSERT_EQ(sent<rpc::WitnessRequest>(7).size(), 1U);
  EXPECT_TRUE(sent<rpc::WitnessRequest>(7)[0].targets.empty());
}

TEST_F(WitnessesTest, ReportsOfAgentsThatWereNotAskedAreIgnored) {
  form(20);
  kill(7);
  for (int round = 0; round < 20; ++round) {
    step();
    std::set<StreamId> asked;
    for (const SendFrame& sent : only<SendFrame>()) {
      if (holds_alternative<rpc::WitnessRequest>(sent.frame)) asked.insert(sent.stream);
    }
    for (const auto& [stream, request] : requests) asked.insert(stream);
    for (const StreamId stream : asked) requests.emplace_back(stream, rpc::WitnessRequest{});
    for (const StreamId stream : beating) {
      if (!asked.contains(stream))
        coordinator.on_witness_report(stream, {UINT64_MAX, {}, {"n7"}}, now);
    }
    now += 10ms;
  }
  pass(100ms);
  EXPECT_TRUE(verdicts.empty());
}

TEST_F(WitnessesTest, NodesThatLosePowerTogetherFailInOneBatch) {
  form(40);
  for (StreamId stream = 10; stream < 25; ++stream) power_off(stream);
  pass(2500ms);
  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(verdicts[0].size(), 15U);
}

TEST_F(WitnessesTest, WitnessesThatDiedWithTheNodeAreReplaced) {
  form(40);
  kill(7);
  step();
  for (const SendFrame& sent : only<SendFrame>()) {
    if (holds_alternative<rpc::WitnessRequest>(sent.frame)) power_off(sent.stream);
  }
  ASSERT_EQ(dead.size(), 1 + Witnesses::kAsked);
  pass(2s);
  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(verdicts[0].size(), dead.size());
}

TEST_F(WitnessesTest, ACaseWithoutReportsStartsOver) {
  form(20);
  reporting = false;
  kill(7);
  pass(4s);
  ASSERT_TRUE(verdicts.empty());
  reporting = true;
  pass(4s);
  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_EQ(verdicts[0].at(0).node, "n7");
}

TEST_F(WitnessesTest, ANodeThatAnnouncedARestartIsLeftAlone) {
  form(20);
  coordinator.on_shutdown_notice(7, ShutdownNotice{10'000});
  pass(100ms);
  kill(7);
  pass(3s);
  EXPECT_TRUE(requests.empty());
}

TEST_F(WitnessesTest, ACoordinatorThatStalledAsksNobody) {
  form(20);
  const Instant stalled = now;
  now += 1200ms;
  // Each socket holds three heartbeats. The sockets are read in the order in which they became
  // readable.
  std::map<std::uint64_t, StreamId> sockets;
  for (const StreamId stream : beating) sockets[(stream * 7 + 80 - ticks % 80) % 80] = stream;
  for (const auto& [first, stream] : sockets) {
    for (std::uint64_t tick = ticks; tick < ticks + 240; ++tick) {
      if (tick % 80 != stream * 7 % 80) continue;
      const Instant sent = stalled + 5ms * static_cast<Duration::rep>(tick - ticks);
      coordinator.on_heartbeat(stream, {tick, sent.time_since_epoch().count()}, now);
      step();
      for (const SendFrame& frame : only<SendFrame>())
        EXPECT_FALSE(holds_alternative<rpc::WitnessRequest>(frame.frame));
    }
  }
}

TEST_F(WitnessesTest, AfterAnIsolationWitnessesAreAskedOnceAgentsHadTimeToReturn) {
  form(20);
  kill(7);
  pass(500ms);
  coordinator.on_isolation_over(now);
  pass(options.after_isolation + 795ms);
  EXPECT_TRUE(verdicts.empty());
  pass(50ms);
  EXPECT_EQ(verdicts.size(), 1U);
}

TEST_F(WitnessesTest, WorkThatWaitsForSilentNodesMovesAtTheirNextHeartbeat) {
  form(7);
  state.brake_released = WallTime{} - 1h;  // before the time of all commands here
  WorkloadSpec web;
  web.name = "web";
  web.command = {"/bin/web"};
  web.replicas = 7;
  ASSERT_TRUE(failover::apply(state, ++index, Command{PutWorkload{web}, WallTime{}, {}}));
  coordinator.on_state(state);
  pass(100ms);
  for (const StreamId stream : {2U, 3U, 4U}) power_off(stream);
  pass(1500ms);
  see("n2", MemberState::Failed);
  pass(20ms);
  ASSERT_EQ(state.nodes.at("n2").state, NodeState::Failed);
  ASSERT_EQ(state.placements.size(), 7U);
  coordinator.on_heartbeat(3, {ticks, now.time_since_epoch().count()}, now);
  pass(10ms);
  EXPECT_EQ(state.placements.size(), 8U);
}

TEST_F(WitnessesTest, NobodyIsAskedInASmallCluster) {
  form(Witnesses::kSmallCluster);
  kill(7);
  pass(2s);
  EXPECT_TRUE(requests.empty());
}

TEST_F(WitnessesTest, InALargeClusterOnlyAgentsWithoutLeasesAreSlowedDown) {
  form(1500);
  WorkloadSpec db;
  db.name = "db";
  db.command = {"/bin/db"};
  db.exclusive = true;
  ASSERT_TRUE(failover::apply(state, ++index, Command{PutWorkload{db}, WallTime{}, {}}));
  coordinator.on_state(state);
  const auto pace_of = [&](StreamId stream) {
    effects.clear();
    coordinator.on_heartbeat(stream, {1, now.time_since_epoch().count()}, now);
    take();
    const rpc::HeartbeatAck ack = sent<rpc::HeartbeatAck>(stream).at(0);
    return std::pair(ack.slack_ms, ack.reconnect_ms);
  };
  coordinator.note(PlaceInstance{"db", 1, "n9", 0, "chosen"});
  pass(100ms);
  ASSERT_EQ(state.placements.size(), 1U);
  WorkloadSpec vip = db;
  vip.name = "vip";
  vip.exclusive = false;
  vip.replicas = 2;
  vip.floating_address = FloatingAddress{"192.0.2.9/24", "eth0"};
  ASSERT_TRUE(failover::apply(state, ++index, Command{PutWorkload{vip}, WallTime{}, {}}));
  coordinator.on_state(state);
  for (const char* node : {"n10", "n11"})
    coordinator.note(PlaceInstance{"vip", 1, node, 0, "chosen"});
  pass(100ms);
  EXPECT_EQ(pace_of(10), std::pair(0U, 0U));
  EXPECT_EQ(pace_of(11), std::pair(0U, 0U))
      << "a standby may take the address over without a coordinator";
  EXPECT_EQ(pace_of(8), std::pair(1600U, 600U)) << "they have only just registered";
  now += 15s;
  EXPECT_EQ(pace_of(8), std::pair(200U, 600U));
  EXPECT_EQ(pace_of(9), std::pair(0U, 0U));
  EXPECT_EQ(heartbeat_slack(1000), Duration{0});
  EXPECT_EQ(reconnect_wait(500), Duration{0});
}

TEST_F(WitnessesTest, AgentsGetOnlyTheAssignmentsThatChange) {
  form(1);
  WorkloadSpec web;
  web.name = "web";
  web.command = {"/bin/web"};
  const auto scale = [&](std::uint32_t replicas) {
    web.replicas = replicas;
    EXPECT_TRUE(failover::apply(state, ++index, Command{PutWorkload{web}, WallTime{}, {}}));
    coordinator.on_state(state);
    commit(step().value());
    return sent<rpc::Assignments>(1).at(0);
  };
  EXPECT_EQ(scale(3).items.size(), 3U);
  web.name = "other";
  const rpc::Assignments more = scale(1);
  EXPECT_TRUE(more.partial);
  ASSERT_EQ(more.items.size(), 1U);
  EXPECT_EQ(more.items[0].instance, 4U);
}

}  // namespace
}  // namespace muster::agent
