// Tests the built-in alerts about workloads and nodes that are down or at risk.
#include "alerting/availability_rules.h"

#include <gtest/gtest.h>

#include "base/model/instance_index.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

struct AvailabilityRulesTest : testing::Test {
  AvailabilityRulesTest() {
    for (const char* name : {"n1", "n2", "n3"}) state.nodes[name].info.name = name;
    context.voters = {"n1", "n2", "n3"};
  }
  void web(Phase phase) {
    WorkloadRecord& record = state.workloads["web"];
    record.spec.name = "web";
    record.spec.command = {"web"};
    record.applied_at = std::max(record.applied_at, kBegan);
    Placement& placement = state.placements[1];
    placement.instance = 1;
    placement.workload = "web";
    placement.node = "n1";
    placement.status.phase = phase;
    placement.status.why = "exit 3";
    // What OutageFinder would record.
    const bool is_open = open_outage(state, "web") != nullptr;
    if (phase == Phase::Ready && is_open) state.outages["web"].outages.back().until = now;
    if (phase == Phase::Ready) state.outages["web"];
    if (phase != Phase::Ready && !is_open && state.outages.contains("web"))
      state.outages["web"].outages.push_back({now, {}, "exit 3", reason});
  }
  // Returns what fires at the end of an outage that follows a time of service.
  std::string cycle(WallTime::duration up, WallTime::duration down) {
    web(Phase::Ready);
    firing_after(0s);
    firing_after(up);
    web(Phase::Backoff);
    return firing_after(down);
  }
  std::string firing_after(WallTime::duration time) {
    now += time;
    alerts.clear();
    rules.evaluate(state, now, "c", context, alerts);
    std::string names;
    state.alerts = {};
    for (const Alert& alert : alerts) {
      names += text_in(alert.labels, "alertname");
      AlertRecord record = record_of(alert);
      record.source = AlertSource::Cluster;
      state.alerts.put(fingerprint(alert.labels), record);
    }
    return names;
  }

  static constexpr WallTime kBegan{500'000h};
  ClusterState state;
  AvailabilityContext context;
  AvailabilityRules rules;
  WallTime now = kBegan;
  std::vector<Alert> alerts;
  OutageReason reason = OutageReason::Failure;
};

TEST_F(AvailabilityRulesTest, WorkloadDownFiresAfter30SecondsDespiteBriefReadiness) {
  EXPECT_EQ(cycle(1s, 10s), "");
  EXPECT_EQ(cycle(1s, 19s), "");
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
  EXPECT_EQ(alerts.at(0).annotations.at("description"), "instance 1 on n1 is in backoff: exit 3");
  web(Phase::Ready);
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
  EXPECT_EQ(firing_after(5s), "");
}

TEST_F(AvailabilityRulesTest, ShortOutagesAddUpAndTheAlertOutlastsTheirPauses) {
  for (int i = 0; i < 9; ++i) EXPECT_EQ(cycle(20s, 3s), "");
  EXPECT_EQ(cycle(20s, 3s), "WorkloadDown");
  web(Phase::Ready);
  EXPECT_EQ(firing_after(39s), "WorkloadDown");
  EXPECT_EQ(firing_after(1s), "");
  EXPECT_EQ(cycle(3min, 29s), "") << "a new series";
}

TEST_F(AvailabilityRulesTest, AnOutageThatWasResolvedDoesNotCountAgain) {
  EXPECT_EQ(cycle(1s, 40s), "WorkloadDown");
  EXPECT_EQ(cycle(1min, 1s), "");
  EXPECT_EQ(cycle(1min, 28s), "");
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
}

TEST_F(AvailabilityRulesTest, PlannedStopsDoNotAddUpButOneThatLastsFires) {
  reason = OutageReason::PlannedStop;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(cycle(20s, 25s), "");
  now += 1min;
  rules = {};
  EXPECT_EQ(firing_after(0s), "") << "the only master was rebooted with it";
  EXPECT_EQ(firing_after(30s), "WorkloadDown");
}

TEST_F(AvailabilityRulesTest, PlannedDowntimeDoesNotCount) {
  state.outages["web"].planned = {{now, now + 10min}};
  EXPECT_EQ(cycle(1s, 10min + 28s), "");
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
}

TEST_F(AvailabilityRulesTest, AWorkloadThatNeverStartsIsDownAfter30Seconds) {
  web(Phase::Running);
  EXPECT_EQ(firing_after(0s), "");
  EXPECT_EQ(firing_after(29s), "");
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
}

TEST_F(AvailabilityRulesTest, ANewCoordinatorReadsManyWorkloadsInSeveralEvaluations) {
  web(Phase::Backoff);
  for (int i = 0; i < 25'000; ++i) {
    const std::string name = "job" + std::to_string(i);  // sorts before "web"
    state.workloads[name].spec.name = name;
  }
  EXPECT_EQ(firing_after(40s), "");
  EXPECT_EQ(firing_after(1s), "");
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
  EXPECT_EQ(alerts.at(0).starts_at, kBegan + kDownFor);

  rules = {};
  EXPECT_EQ(firing_after(1s), "WorkloadDown") << "what fires goes on without a break";
}

TEST_F(AvailabilityRulesTest, AFailedMasterIsMissedAfterAMinuteAndAStoppedOneAfterTen) {
  state.nodes["n2"].state = NodeState::Failed;
  state.nodes["n2"].since = now;
  EXPECT_EQ(firing_after(59s), "");
  EXPECT_EQ(firing_after(1s), "MasterRedundancyLost");
  state.nodes["n2"].state = NodeState::Left;
  state.nodes["n2"].since = now;
  EXPECT_EQ(firing_after(10min - 1s), "");
  EXPECT_EQ(firing_after(1s), "NodeLeftMasterRedundancyLost");
  state.nodes["n2"].maintenance = Maintenance::Cordoned;
  EXPECT_EQ(firing_after(1s), "MasterRedundancyLost");
  EXPECT_TRUE(alerts.at(0).muted);
  context.voters = {"n1", "n2", "n3", "n4", "n5"};
  EXPECT_EQ(firing_after(1s), "");
}

TEST_F(AvailabilityRulesTest, AMasterThatIsAliveIsMissingWhileRaftDoesNotHearIt) {
  state.nodes["n2"].state = NodeState::Alive;
  state.nodes["n2"].since = now;
  context.unheard_since["n2"] = now - 5min;  // it was rebooting
  EXPECT_EQ(firing_after(59s), "");
  EXPECT_EQ(firing_after(1s), "MasterRedundancyLost");
  context.unheard_since["n2"] = now;
  EXPECT_EQ(firing_after(1s), "MasterRedundancyLost") << "a new coordinator continues the alert";
  context.unheard_since.clear();
  EXPECT_EQ(firing_after(1s), "");
}

TEST_F(AvailabilityRulesTest, AProbeThatCannotRunAndARollbackRaiseAlerts) {
  web(Phase::Ready);
  state.placements[1].status.blind = "readiness probe: no such file";
  EXPECT_EQ(firing_after(1s), "ProbeBlind");
  state.placements[1].status.blind.clear();
  state.workloads["web"].roll.rollback_to = 1;
  EXPECT_EQ(firing_after(1s), "") << "an operator has asked for it";
  state.workloads["web"].roll.why = "it crashed";
  EXPECT_EQ(firing_after(1s), "RolloutReverted");
  EXPECT_EQ(firing_after(1h), "");
}

TEST_F(AvailabilityRulesTest, AMasterThatCannotWriteItsLogIsMissing) {
  state.nodes["n2"].since = now - 1h;
  context.failing_logs = {"n2"};
  EXPECT_EQ(firing_after(0s), "");
  EXPECT_EQ(firing_after(59s), "NodeUnhealthy");
  EXPECT_TRUE(firing_after(2s).contains("MasterRedundancyLost"));
}

}  // namespace
}  // namespace muster::alerting
