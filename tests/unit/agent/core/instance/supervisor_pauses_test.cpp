// Tests when an instance with an expired lease is paused, thawed or killed, and when its address
// hooks run.
#include "tests/unit/agent/core/instance/supervisor_fixture.h"

namespace muster::agent {
namespace {

struct SupervisorPauses : SupervisorTest {
  static constexpr std::uint64_t kToken = 71;
  static rpc::Assignment exclusive() {
    rpc::Assignment item = run(1);
    item.spec.exclusive = true;
    return item;
  }
  void answer(const rpc::LeaseAnswer& reply, Duration sent_before = {}) {
    now += 1ms;
    supervisor->on_lease(reply, now - sent_before, now);
    take();
  }
  void grant() { answer({1, "", false, kToken}); }
  void leased(const rpc::Assignment& item) {
    begin();
    assign({item});
    saved(1);
    grant();
  }
  void paused(const rpc::Assignment& item = exclusive()) {
    leased(item);
    started(1, 1, 100);
    tick_at(now + 1500ms);
  }
  bool killed() {
    const auto signals = only<SignalProcess>();
    return !signals.empty() && signals[0].signal == Signal::Kill;
  }
};

TEST_F(SupervisorPauses, AnInstanceIsFrozenAndThawedWithTheSameToken) {
  paused();
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_TRUE(only<Guard>().at(0).paused);
  EXPECT_EQ(only<WantLease>().at(0).paused_token, kToken);
  EXPECT_EQ(phase(), Phase::Ready);
  tick_at(now + 29s);
  grant();
  EXPECT_FALSE(only<Guard>().at(0).paused);
  EXPECT_EQ(status().pid, 100);
  EXPECT_EQ(status().why, "");
}

TEST_F(SupervisorPauses, AGrantThatWasAskedForBeforeThePauseThawsNothing) {
  paused();
  answer({1, "", false, kToken}, 100ms);
  EXPECT_TRUE(only<Guard>().empty());
}

TEST_F(SupervisorPauses, APausedInstanceIsKilledIfAnotherHasHadTheLease) {
  paused();
  answer({1, "instance 2 on n2 has it", true});
  EXPECT_TRUE(killed());
  paused();
  answer({1, "", false, kToken + 2});
  EXPECT_TRUE(killed());
}

TEST_F(SupervisorPauses, APausedInstanceIsKilledAfterMaxPauseAndWhenItIsStopped) {
  paused();
  EXPECT_EQ(supervisor->deadline(), now + 30s);
  next();
  EXPECT_TRUE(killed());
  paused();
  assign({});
  EXPECT_TRUE(killed());
}

TEST_F(SupervisorPauses, WithoutAFreezerOrWithMaxPauseZeroAnInstanceGetsSigterm) {
  paused();
  supervisor->on(PauseFailed{1, "no freezer"}, now);
  take();
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Terminate);
  rpc::Assignment never = exclusive();
  never.spec.never_pauses = true;
  paused(never);
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Terminate);
}

TEST_F(SupervisorPauses, APausedInstanceIsNotProbed) {
  rpc::Assignment probed = exclusive();
  probed.spec.liveness = probe(1);
  paused(probed);
  tick_at(now + 10s);
  EXPECT_TRUE(only<RunProbe>().empty());
  grant();
  tick_at(now + 1s);
  EXPECT_EQ(only<RunProbe>().size(), 1U);
}

TEST_F(SupervisorPauses, TheNextAgentAdoptsAnInstanceThatTheLeaseKeeperHasPaused) {
  begin({RecoveredInstance{{exclusive(), 100, 5, 0}, true, 9s, now - 5s, kToken}});
  EXPECT_TRUE(only<Guard>().at(0).paused);
  grant();
  EXPECT_FALSE(only<Guard>().at(0).paused);
}

TEST_F(SupervisorPauses, OnAcquireComesBeforeAllAddressesAndOnReleaseBeforeTheLeaseIsGivenBack) {
  rpc::Assignment item = exclusive();
  item.spec.floating_address = {"10.0.0.50/24", "eth0"};
  item.spec.more_addresses = {{"10.0.0.51/32", "eth0"}};
  item.spec.on_acquire = item.spec.on_release = {"cloud"};
  leased(item);
  EXPECT_TRUE(only<HoldAddress>().empty());
  EXPECT_EQ(only<RunHook>().at(0).env.at("MUSTER_FLOATING_ADDRESSES"), "10.0.0.50 10.0.0.51");
  hook_ended(only<RunHook>().at(0), true);
  const std::vector<HoldAddress> held = only<HoldAddress>();
  ASSERT_EQ(held.size(), 2U);
  for (const HoldAddress& one : held) {
    EXPECT_TRUE(only<StartProcess>().empty());
    supervisor->on(AddressChanged{.instance = 1, .ip = one.address.ip}, now);
    take();
  }
  started(1, 1, 100);
  assign({});
  exited(100);
  EXPECT_EQ(only<DropAddress>().size(), 2U);
  EXPECT_TRUE(only<WantLease>().empty());
  EXPECT_FALSE(supervisor->idle());
  hook_ended(only<RunHook>().at(0), true);
  EXPECT_FALSE(only<WantLease>().at(0).wanted);
  EXPECT_TRUE(supervisor->idle());
}

TEST_F(SupervisorPauses, ACommandThatStartsWorkElsewhereGetsSigterm) {
  const auto is_paused = [&](const char* script) {
    rpc::Assignment item = exclusive();
    item.spec.command = {"sh", "-c", script};
    paused(item);
    return only<SignalProcess>().empty();
  };
  for (const char* script : {"cd /; A=1 exec /usr/bin/podman run -d db", "flock -n /run/db ssh db"})
    EXPECT_FALSE(is_paused(script)) << script;
  for (const char* script : {"exec db --keys /etc/ssh", "echo sudo && db"})
    EXPECT_TRUE(is_paused(script)) << script;
}

TEST_F(SupervisorPauses, ALateOnReleaseEndsWhenAnotherInstanceOnTheNodeGetsTheLease) {
  rpc::Assignment former = exclusive();
  former.spec.floating_address = {"10.0.0.50/24", "eth0"};
  former.spec.on_release = {"unmount"};
  rpc::Assignment next = former;
  next.instance = 2;
  begin({RecoveredInstance{{former, 100, 5, 0}}});
  assign({next});
  const RunHook late = only<RunHook>().at(0);
  ASSERT_EQ(late.hook, Hook::LateRelease);
  saved(2);
  answer({2, "", false, kToken});
  EXPECT_EQ(only<EndHook>().at(0).id, late.id);
}

TEST_F(SupervisorPauses, AStoppedInstanceStartsAgainWhenARestoredClusterWantsIt) {
  running(run(1));
  const std::int64_t pid = status().pid;
  assign({run(1, Wanted::Stop)});
  assign({run(1)}, 2);
  exited(pid);
  saved(1);
  EXPECT_EQ(only<StartProcess>().size(), 1U);
}

TEST(ReleaseNotice, RepeatedNoticesFromTwoSendersAreIgnored) {
  failover::ReleaseNotice notice(1);
  for (const bool is_first : {true, false}) {
    for (const InstanceId from : {2U, 3U}) {
      const auto sent_at = static_cast<std::int64_t>(from);
      EXPECT_EQ(notice.is_new_notice({gossip::LeaseMessageKind::GaveUp, from, 1, 0, sent_at}),
                is_first);
    }
  }
}

TEST_F(SupervisorPauses, AnInstanceGetsSigtermAtOnceWhenTheMastersAreShutDown) {
  leased(exclusive());
  started(1, 1, 100);
  supervisor->on_coordinator_lost(now, now);
  supervisor->on_masters_left(now);
  take();
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Terminate);
  exited(100, false, "exit 0");
  EXPECT_TRUE(only<StartProcess>().empty()) << "not for the rest of the lease";
  supervisor->on_registering(now);
  grant();
  EXPECT_EQ(only<StartProcess>().size(), 1U);
}

}  // namespace
}  // namespace muster::agent
