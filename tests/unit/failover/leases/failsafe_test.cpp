#include "failover/leases/failsafe.h"

#include <gtest/gtest.h>

#include "failover/leases/failsafe_gate.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using gossip::LeaseMessage;

// Instance 1 is active with fencing token 9, and instances 2 and 3 are its standbys.
struct FailsafeTest : testing::Test {
  void SetUp() override {
    (void)lease.align({.lease = true}, {}, now);
    lease.on_answer({1, "", false, 9}, now, now);
    active.on_assignment(assignment_with({2, 3}));
    standby.on_assignment(assignment_with({1, 3}));
  }
  static rpc::Assignment assignment_with(const std::vector<InstanceId>& peers,
                                         std::uint64_t token = 9) {
    rpc::Assignment assignment;
    for (const InstanceId peer : peers) assignment.peers.push_back({peer, {"10.0.0.1", 7946}});
    assignment.active_token = token;
    assignment.newest_peer = 3;
    return assignment;
  }
  LeaseMessage request() { return active.request(true, lease, now).at(0).message; }
  void promise_from(InstanceId peer, LeaseMessage message) {
    message.from = peer;
    active.on_promise(message, lease, now);
  }

  Instant now{100s};
  WorkloadLease lease{1, 2s};
  Failsafe active{1, 2s, Instant{}};
  Failsafe standby{2, 2s, Instant{}};
};

TEST_F(FailsafeTest, NoPromisesAreRequestedWhileTheCoordinatorRenews) {
  EXPECT_TRUE(active.request(true, lease, now + 499ms).empty());
  EXPECT_EQ(active.request(true, lease, now + 500ms).size(), 2U);
}

TEST_F(FailsafeTest, TheLeaseCountsFromTheRequestThatAllHaveAnswered) {
  const Instant granted = now;
  now += 500ms;
  const LeaseMessage asked = request();
  now += 100ms;
  promise_from(2, asked);
  EXPECT_EQ(lease.ends(), granted + 1500ms);
  promise_from(3, asked);
  EXPECT_EQ(lease.ends(), granted + 2s);
}

TEST_F(FailsafeTest, PromisesDoNotReviveAnExpiredLease) {
  now += 1400ms;
  const LeaseMessage asked = request();
  now += 100ms;
  promise_from(2, asked);
  promise_from(3, asked);
  EXPECT_FALSE(lease.held(now));
}

TEST_F(FailsafeTest, OnlyPromisesRequestedDuringAPauseEndIt) {
  rpc::Assignment listed = assignment_with({2, 3});
  listed.peer_list = 7;
  active.on_assignment(listed);
  now += 1400ms;
  const LeaseMessage early = request();
  now += 200ms;
  ASSERT_TRUE(lease.pause(30s, now));
  const LeaseMessage fresh = request();
  promise_from(2, early);
  promise_from(3, fresh);
  EXPECT_TRUE(lease.paused());
  promise_from(2, fresh);
  EXPECT_FALSE(lease.paused());
  EXPECT_TRUE(lease.held(now));
}

TEST_F(FailsafeTest, OlderMastersExpectNoPauseToEndByPromises) {
  now += 2s;
  ASSERT_TRUE(lease.pause(30s, now));
  EXPECT_TRUE(active.request(true, lease, now).empty());
}

TEST_F(FailsafeTest, NoPromisesAreRequestedBeforeTheMastersHaveRecordedThePeers) {
  rpc::Assignment unrecorded = assignment_with({2, 3});
  unrecorded.newest_peer = 0;
  active.on_assignment(unrecorded);
  EXPECT_TRUE(active.request(true, lease, now + 1s).empty());
}

TEST_F(FailsafeTest, ANewPeerIsReportedOnlyUnderALeaseFromTheCoordinator) {
  now += 500ms;
  lease.renew_by_promises(now, now);
  active.on_assignment(assignment_with({2, 3, 4}));
  EXPECT_EQ(active.newest_peer(3, lease), 3U);
  lease.on_answer({1, "", false, 9}, now, now);
  EXPECT_EQ(active.newest_peer(3, lease), 4U);
}

TEST_F(FailsafeTest, ANewAgentKeepsItsReportedPeerUntilItHasAnAssignment) {
  EXPECT_EQ(Failsafe(1, 2s, now).newest_peer(1, lease), 1U);
}

TEST_F(FailsafeTest, AStandbyPromisesOnlyToTheInstanceThatItFollows) {
  now += 500ms;
  const LeaseMessage asked = request();
  EXPECT_TRUE(standby.promise(asked, now));
  EXPECT_EQ(standby.promised_until(), now + 2020ms);
  standby.on_assignment(assignment_with({1, 3}, 10));
  standby.on_assignment(assignment_with({1, 3}, 9));
  EXPECT_FALSE(standby.promise(asked, now));
}

TEST_F(FailsafeTest, ANewAgentPromisesNothingForOneLease) {
  now += 500ms;
  Failsafe restarted(2, 2s, now);
  restarted.on_assignment(assignment_with({1, 3}));
  const LeaseMessage asked = request();
  EXPECT_EQ(restarted.promised_until(), now + 2020ms);
  EXPECT_FALSE(restarted.promise(asked, now + 2019ms));
  EXPECT_TRUE(restarted.promise(asked, now + 2020ms));
}

// Instance 1 may be in failsafe mode. It needs the promise of instance 2, but does not know of
// instance 3.
struct FailsafeGateTest : StateTest {
  void SetUp() override {
    WorkloadSpec lb = spec("lb", 3);
    lb.group.emplace();
    lb.floating_address = FloatingAddress{"10.0.0.50/24", "eth0"};
    for (const char* name : {"n1", "n2", "n3"}) {
      node(name);
      state.nodes[name].info.state_version = kRelease0_10;
    }
    ASSERT_TRUE(put(PutWorkload{lb}));
    for (const char* name : {"n1", "n2", "n3"})
      ASSERT_TRUE(put(PlaceInstance{"lb", 1, name, 0, "room"}));
    ASSERT_TRUE(put(Activate{1, "first"}));
    state.placements[1].status.newest_peer = 2;
  }
  bool admits(InstanceId instance, bool promised = false) {
    return check(instance, promised).refusal.empty();
  }
  FailsafeGate::Verdict check(InstanceId instance, bool promised = false) {
    return gate.check(state, state.placements.at(instance), {instance, false, 0, promised}, now);
  }
  Instant now{100s};
  FailsafeGate gate;
};

TEST_F(FailsafeGateTest, AKnownInstanceWaitsOnlyForItsOwnPromise) {
  EXPECT_FALSE(admits(2, true));
  EXPECT_TRUE(admits(2));
}

TEST_F(FailsafeGateTest, AnUnknownOneWaitsOneLeaseAfterAKnownOneHasStoppedPromising) {
  EXPECT_FALSE(admits(3));
  now += 1h;
  EXPECT_FALSE(admits(3));
  state.placements[2].status.follows = state.placements.at(1).token + 1;
  EXPECT_FALSE(admits(3));
  now += 2019ms;
  EXPECT_FALSE(admits(3));
  now += 1ms;
  EXPECT_TRUE(admits(3));
}

TEST_F(FailsafeGateTest, AKnownInstanceThatWasGivenUpPromisesNothing) {
  state.placements[2].status.phase = Phase::Done;
  EXPECT_FALSE(admits(3));
  now += 2020ms;
  EXPECT_TRUE(admits(3));
}

TEST_F(FailsafeGateTest, WithoutProofOnlyAPlainReplicaMayTry) {
  for (const char* name : {"n1", "n2"}) ASSERT_TRUE(put(NodeFailed{name, "silent"}));
  EXPECT_FALSE(admits(3));
  state.workloads["lb"].spec.group.reset();
  EXPECT_TRUE(admits(3));
  EXPECT_TRUE(check(3).unproven);
  EXPECT_FALSE(check(2).unproven);
}

TEST_F(FailsafeGateTest, APlainReplicaDoesNotWaitForeverForANodeThatConfirmsNothing) {
  ASSERT_TRUE(put(NodeFailed{"n1", "silent"}));
  EXPECT_FALSE(admits(3));
  now += 10s;
  state.workloads["lb"].spec.group.reset();
  EXPECT_FALSE(admits(3));
  now += 100ms;
  EXPECT_TRUE(check(3).unproven);
  EXPECT_TRUE(admits(3));
  state.workloads["lb"].spec.group.emplace();
  EXPECT_FALSE(admits(3));
}

TEST_F(FailsafeGateTest, AfterARestoreAPromiseToAnUnknownInstanceIsHonoured) {
  state.placements[1].status.newest_peer = 0;
  EXPECT_TRUE(admits(2, true));
  state.workloads["lb"].holder_unknown = true;
  EXPECT_FALSE(admits(2, true));
}

TEST_F(FailsafeGateTest, APromotionEndsTheFailsafeModeOfAllEarlierHolders) {
  ASSERT_TRUE(put(Activate{2, "next"}));
  ASSERT_TRUE(put(ReportInstances{
      {{.instance = 2, .phase = Phase::Ready, .why = "", .standing = Standing::Promoting}}}));
  EXPECT_TRUE(admits(3));
}

}  // namespace
}  // namespace muster::failover
