// Tests that probes interact as they do in the kubelet of Kubernetes, with one test for each rule.
// The rules of a single probe are in tests/unit/health/probes/probe_test.cpp.
#include "supervisor_fixture.h"

namespace muster::agent {
namespace {

struct ContractTest : SupervisorTest {
  static rpc::Assignment probed() {
    rpc::Assignment item = run(1);
    item.spec.startup = probe(2);
    item.spec.liveness = probe(2);
    item.spec.readiness = probe(1);
    return item;
  }
  // Returns the next probe run of this role. Runs of other roles pass in the meantime.
  RunProbe asked(ProbeRole role) {
    for (int i = 0; i < 100; ++i) {
      for (next(); const RunProbe& one : only<RunProbe>()) {
        if (one.role == role) return one;
        check(one, true);
      }
    }
    ADD_FAILURE() << "no " << to_text(role) << " probe was run";
    return {};
  }
  std::set<ProbeRole> asked_within(Duration time) {
    std::set<ProbeRole> roles;
    for (const Instant end = now + time; supervisor->deadline() < end;) {
      next();
      for (const RunProbe& one : only<RunProbe>()) {
        roles.insert(one.role);
        check(one, true);
      }
    }
    return roles;
  }
};

TEST_F(ContractTest, TheDefaultsAreThoseOfKubernetes) {
  const ProbeSpec spec;
  EXPECT_EQ(spec.initial_delay, 0s);
  EXPECT_EQ(spec.period, 10s);
  EXPECT_EQ(spec.timeout, 1s);
  EXPECT_EQ(spec.success_threshold, 1);
  EXPECT_EQ(spec.failure_threshold, 3);
  EXPECT_EQ(spec.path, "/");
}

TEST_F(ContractTest, AnInstanceThatDoesNotRunIsNotReady) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  running(item);
  check(asked(ProbeRole::Readiness), true);
  ASSERT_EQ(phase(), Phase::Ready);
  exited(100);
  EXPECT_EQ(phase(), Phase::Backoff);
  EXPECT_TRUE(asked_within(5s).empty()) << "and it is not probed";
}

TEST_F(ContractTest, APassedStartupProbeRunsAgainOnlyForANewProcess) {
  running(probed());
  check(asked(ProbeRole::Startup), true);
  EXPECT_EQ(asked_within(10s), (std::set{ProbeRole::Liveness, ProbeRole::Readiness}));
  exited(100);
  next();
  started(1, 2, 101);
  EXPECT_EQ(asked(ProbeRole::Startup).role, ProbeRole::Startup);
  EXPECT_EQ(phase(), Phase::Running);
}

TEST_F(ContractTest, ANewProcessStartsWithoutProbeFailures) {
  rpc::Assignment item = run(1);
  item.spec.liveness = delayed_probe(2);
  running(item);
  check(asked(ProbeRole::Liveness), false);
  exited(100);
  next();
  started(1, 2, 101);
  check(asked(ProbeRole::Liveness), false);
  EXPECT_TRUE(only<SignalProcess>().empty());
  check(asked(ProbeRole::Liveness), false);
  EXPECT_EQ(only<SignalProcess>().size(), 1U);
}

TEST_F(ContractTest, OnlyTheReadinessProbeRunsDuringAStop) {
  rpc::Assignment item = probed();
  item.spec.stop_grace = 60s;
  running(item);
  check(asked(ProbeRole::Startup), true);
  item.wanted = Wanted::Stop;
  assign({item});
  EXPECT_EQ(asked_within(10s), std::set{ProbeRole::Readiness});
  EXPECT_EQ(phase(), Phase::Stopping);
}

TEST_F(ContractTest, AnAttemptAsksForItsPermitAfterItsDownloadsAndStoresItBeforeItsStart) {
  rpc::Assignment item = run(1);
  item.spec.image = "registry.example/bill:1";
  item.spec.restart.when = RestartWhen::Never;
  item.permit = StartPermit::Withheld;
  begin();
  assign({item});
  saved(1);
  EXPECT_TRUE(only<StartProcess>().at(0).only_downloads);
  EXPECT_FALSE(status().asks_to_begin);
  supervisor->on(ProcessNotStarted{1, 1, {}, true}, now);
  EXPECT_TRUE(status().asks_to_begin);
  item.permit = StartPermit::Given;
  assign({item});
  EXPECT_TRUE(only<StartProcess>().empty());
  EXPECT_EQ(only<SaveInstance>().at(0).stored.assignment.permit, StartPermit::Given);
  saved(1);
  EXPECT_FALSE(only<StartProcess>().at(0).only_downloads);
}

TEST_F(ContractTest, ARestartedAgentSpreadsOutTheFirstProbes) {
  rpc::Assignment item = run(1);
  item.spec.liveness = probe(1);
  item.spec.readiness = probe(1);
  std::set<Instant> first;
  for (int attempt = 0; attempt < 20; ++attempt) {
    begin({{{.assignment = item, .pid = 100, .start_time = 5, .started = true}, true}});
    EXPECT_LT(supervisor->deadline(), now + 1s) << "within a period";
    first.insert(supervisor->deadline());
  }
  EXPECT_GT(first.size(), 15U);
}

}  // namespace
}  // namespace muster::agent
