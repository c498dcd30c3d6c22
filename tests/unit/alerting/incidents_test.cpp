// Tests which alerts share an incident, and which keep firing until their subject has recovered.
#include "alerting/problems/incidents.h"

#include <gtest/gtest.h>

#include "alerting/builtin_alerts.h"
#include "alerting/check_alerts.h"
#include "base/model/check_commands.h"
#include "base/model/instance_index.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

struct IncidentsTest : testing::Test {
  IncidentsTest() {
    for (const char* name : {"n1", "n2", "n3"}) state.nodes[name].info.name = name;
    add("db", "n1");
    add("app", "n2").after = {"db"};
    add("shop", "n2").uses = {"sql"};
    add("other", "n3");
    CheckSpec& site = state.checks["site"].spec;
    site.name = "site";
    site.depends_on = {"app"};
    context.workloads_of_service = [this](const ClusterState&, std::string_view) -> const auto& {
      return providers;
    };
  }
  WorkloadSpec& add(const std::string& name, const NodeName& node) {
    const InstanceId id = state.placements.size() + 1;
    Placement& instance = state.placements[id];
    instance.instance = id;
    instance.workload = name;
    instance.node = node;
    instance.status.phase = Phase::Ready;
    index_placements(state);
    state.outages[name];
    WorkloadSpec& spec = state.workloads[name].spec;
    spec.name = name;
    spec.command = {name};
    return spec;
  }
  void begin_outage(const std::string& name) { state.outages[name].outages.push_back({now}); }
  void fail(const NodeName& name) {
    state.nodes[name].state = NodeState::Failed;
    state.nodes[name].since = now;
  }
  // Records the alerts as the dispatcher would.
  void evaluate() {
    std::vector<Alert> alerts = matching;
    incidents.complete(state, context, now, alerts);
    state.alerts = {};
    for (const Alert& alert : alerts) {
      AlertRecord record = record_of(alert);
      record.source = AlertSource::Cluster;
      record.notifications = {{}};
      state.alerts.put(fingerprint(alert.labels), record);
    }
  }
  // Returns the incident of the alert, which fires from now on.
  std::string fire(const std::string& name, const std::string& subject) {
    Labels labels = name == "CheckFailed" ? Labels{{"alertname", name}, {"check", subject}}
                                          : builtin_labels(name, "c", subject);
    const std::string id = fingerprint(labels);
    matching.push_back({std::move(labels), {}, now});
    evaluate();
    return state.alerts.contains(id) ? incident_of(alert_of(state.alerts.at(id))) : "none";
  }

  WallTime now{500'000h};
  ClusterState state;
  std::vector<std::string> providers{"db"};
  AvailabilityContext context;
  Incidents incidents;
  std::vector<Alert> matching;
};

TEST_F(IncidentsTest, AlertsOfAnySeverityAndWhatFailsBehindThemShareOneIncident) {
  begin_outage("db");
  const std::string incident = fire("WorkloadFailing", "db");
  now += 30s;
  EXPECT_EQ(fire("WorkloadDown", "db"), incident);
  now += 1min;
  EXPECT_EQ(fire("ServiceErrors", "shop"), incident);
  now += 10min;
  EXPECT_EQ(fire("CheckFailed", "site"), incident) << "through app, whose probe passes";
  EXPECT_NE(fire("ServiceErrors", "other"), incident);
}

TEST_F(IncidentsTest, ACauseThatIsFoundLaterJoinsTheIncidentOfItsEffect) {
  const std::string incident = fire("CheckFailed", "site");
  begin_outage("db");  // dated from the first failed probe
  now += 30s;
  EXPECT_EQ(fire("WorkloadDown", "db"), incident);
}

TEST_F(IncidentsTest, AnOldOutageOfADependencyDoesNotAbsorbANewOne) {
  fail("n1");
  begin_outage("db");
  const std::string incident = fire("NodeFailed", "n1");
  EXPECT_EQ(fire("WorkloadDown", "db"), incident);
  now += 10min;
  begin_outage("app");
  EXPECT_NE(fire("WorkloadDown", "app"), incident);
}

TEST_F(IncidentsTest, TheAlertOfAForgottenNodeSaysSoBeforeItEnds) {
  fail("n3");
  fire("NodeFailed", "n3");
  matching.clear();
  state.nodes.erase("n3");
  evaluate();
  ASSERT_EQ(state.alerts.size(), 1U);
  EXPECT_EQ(text_in(state.alerts.begin()->second.annotations, "summary"),
            "node n3 has not returned, and was forgotten");
  evaluate();
  EXPECT_EQ(state.alerts.size(), 0U);
}

TEST_F(IncidentsTest, AHealthyDependencyJoinsNothing) {
  const std::string incident = fire("ServiceErrors", "app");
  EXPECT_NE(fire("ServiceErrors", "shop"), incident);
}

TEST_F(IncidentsTest, AnOldWarningDoesNotAbsorbAnOutage) {
  const std::string incident = fire("WorkloadFailing", "db");
  now += 1h;
  begin_outage("db");
  EXPECT_NE(fire("WorkloadDown", "db"), incident);
}

TEST_F(IncidentsTest, NodesThatFailTogetherAndTheirWorkloadsShareOneIncident) {
  fail("n1");
  begin_outage("db");
  EXPECT_EQ(fire("NodeFailed", "n1"), node_incident("n1"));
  now += 10s;
  fail("n3");
  EXPECT_EQ(fire("NodeFailed", "n3"), node_incident("n1"));
  now += 50s;
  for (const auto& [name, subject] :
       {std::pair("WorkloadDown", "db"), {"ServiceErrors", "app"}, {"MasterRedundancyLost", "n3"}})
    EXPECT_EQ(fire(name, subject), node_incident("n1")) << name;
  fail("n2");
  EXPECT_EQ(fire("NodeFailed", "n2"), node_incident("n2"));
}

TEST_F(IncidentsTest, AnUnacknowledgedFailoverDoesNotAbsorbTheNodesNextFailure) {
  fail("n1");
  const std::string incident = fire("NodeFailed", "n1");
  EXPECT_EQ(fire("GroupFailedOver", "db"), incident);
  state.nodes["n1"].state = NodeState::Alive;
  matching.erase(matching.begin());
  evaluate();
  now += 24h;
  fail("n1");
  EXPECT_NE(fire("NodeFailed", "n1"), incident);
}

TEST_F(IncidentsTest, ServiceErrorsKeepsFiringUntilTheOutageHasEnded) {
  begin_outage("db");
  fire("ServiceErrors", "db");
  matching.clear();
  now += 1h;
  evaluate();
  EXPECT_EQ(state.alerts.size(), 1U);
  state.outages["db"].outages.back().until = now;
  now += 5s;
  evaluate();
  EXPECT_EQ(state.alerts.size(), 0U);
}

TEST_F(IncidentsTest, ShortOutagesOfACheckAddUpAndThenShareOneAlert) {
  CheckAlerts checks;
  const auto spend = [&](CheckState level, std::chrono::seconds time) {
    CheckChange change;
    change.state = level;
    apply_change(state.checks["site"], change, now);
    now += time;
    matching.clear();
    checks.evaluate(state, "c", now, matching);
    evaluate();
  };
  spend(CheckState::Passing, 1h);
  spend(CheckState::Failing, 10s);
  EXPECT_EQ(matching.at(0).starts_at, now - 10s);
  spend(CheckState::Passing, 20s);
  EXPECT_EQ(state.alerts.size(), 0U);
  spend(CheckState::Failing, 6s);
  EXPECT_EQ(matching.at(0).starts_at, now - 16s);
  spend(CheckState::Passing, 39s);
  EXPECT_EQ(state.alerts.size(), 1U);
  spend(CheckState::Passing, 1s);
  EXPECT_EQ(state.alerts.size(), 0U);
  spend(CheckState::Failing, 2s);
  EXPECT_EQ(matching.at(0).starts_at, now - 2s) << "the all-clear starts a new sum";
}

TEST_F(IncidentsTest, TheTracesOfPlannedDowntimeRaiseNoAlertAtItsEnd) {
  state.outages["db"].planned = {{now - 10min, now}};
  EXPECT_EQ(fire("WorkloadFailing", "db"), "none");
  now += 1min;
  evaluate();
  EXPECT_EQ(state.alerts.size(), 1U);
}

TEST_F(IncidentsTest, ANodeThatFailsAgainSoonMustStayWellForTwiceAsLong) {
  const auto fail_for_20_seconds = [&] {
    fail("n1");
    fire("NodeFailed", "n1");
    now += 20s;
    evaluate();
    state.nodes["n1"].state = NodeState::Alive;
    matching.clear();
    evaluate();
  };
  fail_for_20_seconds();
  EXPECT_TRUE(state.alerts.empty());
  now += 30s;
  fail_for_20_seconds();
  now += 59s;
  evaluate();
  EXPECT_EQ(state.alerts.size(), 1U);
  now += 1s;
  evaluate();
  EXPECT_TRUE(state.alerts.empty());
}

TEST_F(IncidentsTest, AnOutageThatBeginsWellAfterAnotherProblemDoesNotHideInIt) {
  fail("n3");
  const std::string node = fire("NodeFailed", "n3");
  begin_outage("app");
  const std::string dependent = fire("WorkloadDown", "app");
  now += 70s;
  for (const char* name : {"other", "db"}) begin_outage(name);
  EXPECT_NE(fire("WorkloadDown", "other"), node);
  EXPECT_NE(fire("WorkloadDown", "db"), dependent);
}

}  // namespace
}  // namespace muster::alerting
