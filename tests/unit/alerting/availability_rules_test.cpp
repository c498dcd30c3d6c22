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
  }
  std::string firing_after(WallTime::duration time) {
    now += time;
    alerts.clear();
    rules.evaluate(state, now, "c", context, alerts);
    std::string names;
    for (const Alert& alert : alerts) names += text_in(alert.labels, "alertname");
    return names;
  }

  static constexpr WallTime kBegan{500'000h};
  ClusterState state;
  AvailabilityContext context;
  AvailabilityRules rules;
  WallTime now = kBegan;
  std::vector<Alert> alerts;
};

TEST_F(AvailabilityRulesTest, WorkloadDownFiresAfter30SecondsDespiteBriefReadiness) {
  for (int i = 0; i < 3; ++i) {
    web(Phase::Ready);
    EXPECT_EQ(firing_after(i == 0 ? 0s : 9s), "");
    web(Phase::Backoff);
    EXPECT_EQ(firing_after(1s), "");
  }
  EXPECT_EQ(firing_after(10s), "WorkloadDown");
  EXPECT_EQ(alerts.at(0).annotations.at("description"), "instance 1 on n1 is in backoff: exit 3");
  web(Phase::Ready);
  EXPECT_EQ(firing_after(1s), "WorkloadDown");
  EXPECT_EQ(firing_after(5s), "");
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

  AlertRecord firing = record_of(alerts.at(0));
  firing.source = AlertSource::Cluster;
  state.alerts.put(fingerprint(firing.labels), firing);
  rules = {};
  EXPECT_EQ(firing_after(1s), "WorkloadDown") << "what fires goes on without a break";
}

TEST_F(AvailabilityRulesTest, AStoppedMasterRaisesAlertsAfterOneAndTenMinutes) {
  state.nodes["n2"].state = NodeState::Left;
  state.nodes["n2"].since = now;
  EXPECT_EQ(firing_after(59s), "");
  EXPECT_EQ(firing_after(1s), "MasterRedundancyLost");
  EXPECT_EQ(firing_after(9min), "MasterRedundancyLostNodeLeft");
  state.nodes["n2"].maintenance = Maintenance::Cordoned;
  EXPECT_EQ(firing_after(1s), "MasterRedundancyLost");
  EXPECT_TRUE(alerts.at(0).muted);
  context.voters = {"n1", "n2", "n3", "n4", "n5"};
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

}  // namespace
}  // namespace muster::alerting
