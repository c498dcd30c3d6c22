// Tests what an agent does with an instance that needs a lease, and in which order.
#include "tests/unit/agent/core/instance/supervisor_fixture.h"

namespace muster::agent {
namespace {

struct SupervisorLeases : SupervisorTest {
  static rpc::Assignment exclusive() {
    rpc::Assignment item = run(1);
    item.spec.exclusive = true;
    item.spec.pre_stop = {"bye"};
    return item;
  }
  static rpc::Assignment member(bool active) {
    rpc::Assignment item = run(1);
    item.spec.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, {}, false};
    item.spec.floating_address = {"10.0.0.50/24", "eth0"};
    item.active = active;
    return item;
  }
  void answer(const rpc::LeaseAnswer& reply) {
    now += 1ms;
    supervisor->on_lease(reply, now, now);
    take();
  }
  void grant() { answer({1, ""}); }
  void exclusive_runs() {
    begin();
    assign({exclusive()});
    saved(1);
    EXPECT_TRUE(only<StartProcess>().empty());
    grant();
    started(1, 1, 100);
  }
  void promotion_runs() {
    running(member(true));
    saved(1);
    grant();
    saved(1);
  }
  void member_is_active() {
    promotion_runs();
    EXPECT_TRUE(only<HoldAddress>().empty()) << "before it is promoted";
    hook_ended(only<RunHook>().at(0), true);
    EXPECT_EQ(only<HoldAddress>().size(), 1U);
    supervisor->on(AddressChanged{1}, now);
    take();
    EXPECT_EQ(status().standing, Standing::Active);
    saved(1);
  }
  template <class First, class Second>
  bool in_order() {
    const auto at = [&]<class T>(T*) {
      return std::find_if(effects.begin(), effects.end(),
                          [](const auto& one) { return holds_alternative<T>(one); });
    };
    const auto second = at(static_cast<Second*>(nullptr));
    return at(static_cast<First*>(nullptr)) < second && second != effects.end();
  }
};

TEST_F(SupervisorLeases, TheFencerKnowsOfAnInstanceBeforeItIsStarted) {
  begin();
  assign({exclusive()});
  saved(1);
  grant();
  EXPECT_TRUE((in_order<Guard, StartProcess>()));
  EXPECT_EQ(only<Guard>().at(0).until, now + 1800ms);
  EXPECT_EQ(only<StartProcess>().at(0).not_after, now + 1500ms);
}

TEST_F(SupervisorLeases, AnInstanceIsKilledInTimeWithoutARenewalAndRestartedAfterAGrant) {
  exclusive_runs();
  const Instant renewed = now;
  next();
  EXPECT_EQ(now, renewed + 1500ms);
  EXPECT_TRUE(only<RunHook>().empty());
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Terminate);
  next();
  EXPECT_EQ(now, renewed + 1700ms);
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Kill);
  exited(100);
  EXPECT_EQ(only<Unguard>().size(), 1U);
  EXPECT_EQ(status().why, "waits for its lease");
  grant();
  EXPECT_EQ(only<StartProcess>().size(), 1U);
  EXPECT_EQ(status().restarts, 0U);
}

TEST_F(SupervisorLeases, ALongGraceEndsWithTheLease) {
  exclusive_runs();
  const Instant renewed = now;
  assign({});
  EXPECT_TRUE(only<WantLease>().empty()) << "it is kept while the instance stops";
  next();
  next();
  EXPECT_EQ(now, renewed + 1700ms);
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Kill);
  exited(100);
  EXPECT_FALSE(only<WantLease>().at(0).wanted);
}

TEST_F(SupervisorLeases, AnInstanceThatNoFencerKnowsIsKilledByTheNextAgent) {
  begin({RecoveredInstance{{exclusive(), 100, 5, 0}, true, 9s}});
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Kill);
  begin({RecoveredInstance{{exclusive(), 100, 5, 0}, true, 9s, now + 1s}});
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_EQ(supervisor->deadline(), now + 700ms);
}

TEST_F(SupervisorLeases, ASuspendedMachineAsksForItsLeaseAgainAndObeysTheAnswer) {
  exclusive_runs();
  supervisor->doubt_leases(now);
  EXPECT_EQ(supervisor->deadline(), now + 600ms);
  answer({1, "instance 2 on n2 has it", true});
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Kill);
}

TEST_F(SupervisorLeases, AGrantThatOvertakesItsAssignmentBringsItsToken) {
  running(member(true));
  saved(1);
  answer({1, "", false, 900});
  saved(1);
  EXPECT_EQ(only<RunHook>().at(0).env.at("MUSTER_FENCING_TOKEN"), "900");
}

TEST_F(SupervisorLeases, AMemberLosesItsAddressThenIsDemotedThenGivesTheLeaseBack) {
  member_is_active();
  const Instant asked = now;
  assign({member(false)});
  EXPECT_TRUE((in_order<DropAddress, RunHook>()));
  EXPECT_TRUE(only<WantLease>().empty());
  hook_ended(only<RunHook>().at(0), true);
  EXPECT_FALSE(only<WantLease>().at(0).wanted);
  assign({member(true)});
  supervisor->on_lease({1, ""}, asked, now);
  take();
  EXPECT_TRUE(only<RunHook>().empty()) << "the answer to an earlier heartbeat";
}

TEST_F(SupervisorLeases, AMemberWhosePromotionFailsIsEndedBeforeTheLeaseIsGivenBack) {
  promotion_runs();
  hook_ended(only<RunHook>().at(0), false);
  EXPECT_EQ(status().standing, Standing::Unfit);
  EXPECT_EQ(only<SignalProcess>().size(), 1U);
  EXPECT_TRUE(only<WantLease>().empty());
  exited(100);
  EXPECT_EQ(status().why, "promote failed: exit 1");
  EXPECT_TRUE(only<WantLease>().empty());
  EXPECT_EQ(only<RunHook>().at(0).hook, Hook::FinalDemote);
  hook_ended(only<RunHook>().at(0), true);
  EXPECT_FALSE(only<WantLease>().at(0).wanted);
}

TEST_F(SupervisorLeases, AnActiveMemberThatIsStoppedIsDemotedFirst) {
  member_is_active();
  assign({});
  EXPECT_TRUE((in_order<DropAddress, RunHook>()));
  EXPECT_TRUE(only<SignalProcess>().empty());
  hook_ended(only<RunHook>().at(0), true);
  EXPECT_EQ(only<SignalProcess>().size(), 1U);
}

TEST_F(SupervisorLeases, AnActiveUnitThatIsRestartedByHandIsPromotedAgain) {
  member_is_active();
  supervisor->on(ProcessChanged{1, 100, 5, Progress::Ending}, now);
  supervisor->on(ProcessChanged{1, 101, 6, Progress::Up}, now);
  take();
  EXPECT_EQ(only<RunHook>().at(0).hook, Hook::FinalDemote);
  hook_ended(only<RunHook>().at(0), true);
  for (int saves = 0; saves < 10 && only<RunHook>().empty(); ++saves) saved(1);
  EXPECT_EQ(only<RunHook>().at(0).hook, Hook::Promote);
}

TEST_F(SupervisorLeases, ADemoteThatRestartsItsUnitGivesTheLeaseBack) {
  member_is_active();
  assign({member(false)});
  const RunHook demote = only<RunHook>().at(0);
  supervisor->on(ProcessChanged{1, 100, 5, Progress::Ending}, now);
  take();
  EXPECT_TRUE(only<EndHook>().empty());
  supervisor->on(ProcessChanged{1, 101, 6, Progress::Up}, now);
  take();
  EXPECT_EQ(status().standing, Standing::Standby);
  EXPECT_TRUE(only<EndHook>().empty() && only<RunHook>().empty());
  hook_ended(demote, true);
  EXPECT_FALSE(only<WantLease>().at(0).wanted);
}

TEST_F(SupervisorLeases, AUnitThatIsRestartedDuringItsPromotionIsStoppedUnderItsLease) {
  promotion_runs();
  supervisor->on(ProcessChanged{1, 101, 6, Progress::Up, 1}, now);
  take();
  EXPECT_TRUE((in_order<EndHook, SignalProcess>()));
  EXPECT_TRUE(only<WantLease>().empty());
  EXPECT_EQ(status().standing, Standing::Unfit);
}

TEST_F(SupervisorLeases, AMemberThatIsStoppedDuringItsPromotionGetsNoAddress) {
  promotion_runs();
  assign({});
  EXPECT_EQ(only<EndHook>().size(), 1U);
  EXPECT_TRUE(only<HoldAddress>().empty());
}

TEST_F(SupervisorLeases, MayBeActiveIsStoredBeforePromoteRuns) {
  running(member(true));
  grant();
  EXPECT_TRUE(only<SaveInstance>().at(0).stored.may_be_active);
  saved(1);
  EXPECT_TRUE(only<RunHook>().empty()) << "that was the answer to the save of its start";
  saved(1);
  EXPECT_EQ(only<RunHook>().at(0).hook, Hook::Promote);
}

TEST_F(SupervisorLeases, MayBeActiveIsClearedOnlyAfterDemoteHasEnded) {
  member_is_active();
  assign({member(false)});
  EXPECT_TRUE(only<SaveInstance>().at(0).stored.may_be_active);
  hook_ended(only<RunHook>().at(0), true);
  EXPECT_FALSE(only<SaveInstance>().at(0).stored.may_be_active);
}

TEST_F(SupervisorLeases, AMemberThatMayBeActiveIsEndedByTheNextAgentWithoutAGuard) {
  running(member(true));
  grant();
  begin({{.stored = only<SaveInstance>().at(0).stored, .running = true}});
  EXPECT_EQ(status().standing, Standing::Demoting);
  EXPECT_EQ(only<SignalProcess>().back().signal, Signal::Kill);
}

TEST_F(SupervisorLeases, AMemberThatCannotBeStoredIsNotPromoted) {
  running(member(true));
  saved(1);
  grant();
  saved(1, fail(Code::Exhausted, "the disk is full"));
  EXPECT_TRUE(only<RunHook>().empty());
  EXPECT_EQ(status().standing, Standing::Unfit);
  EXPECT_EQ(status().why, "it is not promoted: the disk is full");
  EXPECT_TRUE(only<SignalProcess>().empty());
}

TEST_F(SupervisorLeases, AMemberWhoseLeaseRunsOutBeforePromoteRunsKeepsRunning) {
  running(member(true));
  saved(1);
  grant();
  tick_at(now + 1500ms);
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_EQ(status().standing, Standing::Standby);
}

TEST_F(SupervisorLeases, AMemberThatIsDeactivatedBeforePromoteRunsKeepsRunning) {
  running(member(true));
  saved(1);
  grant();
  assign({member(false)});
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_EQ(status().standing, Standing::Standby);
  saved(1);
  saved(1);
  EXPECT_TRUE(only<RunHook>().empty());
}

}  // namespace
}  // namespace muster::agent
