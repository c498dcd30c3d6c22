// Tests how problems are grouped, explained and ranked.
#include <chrono>

#include <gtest/gtest.h>

#include "alerting/problems/problem.h"
#include "base/model/instance_index.h"
#include "base/policy/data_location.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

// tests/e2e/incidents.py reproduces each kind of problem in a real cluster.
struct ProblemsTest : testing::Test {
  NodeRecord& node(const NodeName& name) {
    NodeRecord& record = state.nodes[name];
    record.info.name = name;
    return record;
  }
  void fail(const NodeName& name, WallTime::duration ago) {
    node(name).state = NodeState::Failed;
    node(name).since = kNow - ago;
  }
  Placement& place(const std::string& workload, const NodeName& on, Phase phase) {
    node(on);
    WorkloadRecord& record = state.workloads[workload];
    record.spec.replicas = record.spec.name.empty() ? 1 : record.spec.replicas + 1;
    record.spec.name = workload;
    record.spec.command = {workload};
    record.applied_at = kNow - 1h;
    const InstanceId id = state.placements.size() + 1;
    Placement& instance = state.placements[id];
    instance.instance = id;
    instance.workload = workload;
    instance.node = on;
    instance.status.phase = phase;
    instance.status.why = phase == Phase::Backoff ? "exit 3" : "";
    return instance;
  }
  std::vector<ClusterProblem> problems() {
    index_placements(state);
    Situation situation{state, kNow};
    situation.alerts = alerts;
    return find_problems(situation);
  }
  std::string titles() {
    std::string all;
    for (const ClusterProblem& one : problems()) all += one.title + "; ";
    return all;
  }

  static constexpr WallTime kNow{500'000h};
  ClusterState state;
  std::vector<Situation::Firing> alerts;
};

TEST_F(ProblemsTest, FailuresLongApartAreSeparateAndTheLatestComesFirst) {
  fail("n1", 7 * 24h);
  fail("n2", 70s);
  fail("n3", 60s);
  EXPECT_EQ(titles(), "2 nodes failed; node n1 failed; ");
}

TEST_F(ProblemsTest, AMasterThatRaftDoesNotHearIsAProblemAndAMoveNamesTheCure) {
  Situation situation{state, kNow, "c", "n1"};
  for (const char* name : {"n1", "n2", "n3"}) {
    node(name);
    situation.voters.push_back({name, true});
  }
  Situation::Voter& n3 = situation.voters.back();
  n3.rpc = n3.gossiped_rpc = {"10.0.0.3", 7947};
  EXPECT_TRUE(find_problems(situation).empty());
  n3.is_unheard = true;
  const ClusterProblem unheard = find_problems(situation).at(0);
  EXPECT_EQ(unheard.title, "master n3 does not count towards the quorum");
  EXPECT_EQ(unheard.impact, "2 of 3 masters alive, and a quorum is 2");

  n3.is_unheard = false;
  n3.gossiped_rpc.host = "10.0.0.33";
  situation.isolation = {kNow, true};
  const ClusterProblem lost = find_problems(situation).at(0);
  EXPECT_TRUE(lost.cause.starts_with("master n3 has moved from 10.0.0.3:7947 to 10.0.0.33:7947"));
  EXPECT_NE(lost.remedy.find("`masters` in muster.yaml"), std::string::npos);
}

TEST_F(ProblemsTest, OutagesComeFirstAndSilencedProblemsFollowOthersOfTheirRank) {
  fail("n9", 1s);
  place("half", "n1", Phase::Ready);
  place("half", "n2", Phase::Backoff);
  place("app1", "n1", Phase::Backoff);
  place("app2", "n1", Phase::Backoff);
  const Alert down{{{"alertname", "WorkloadDown"}, {"workload", "app1"}}, {}, kNow};
  alerts.push_back({"a", &down, true});
  EXPECT_EQ(titles(),
            "app2 keeps crashing; app1 keeps crashing; node n9 failed; half keeps crashing; ");
}

TEST_F(ProblemsTest, AWorkloadLostWithItsNodeIsPartOfTheNodesProblem) {
  place("web", "n1", Phase::Ready).lost = true;
  fail("n1", 5s);
  const std::vector<ClusterProblem> all = problems();
  ASSERT_EQ(all.size(), 1U);
  EXPECT_TRUE(all[0].is_outage);
  EXPECT_EQ(all[0].affected.at(0).name + ": " + all[0].affected.at(0).note,
            "web: 0 of 1 ready, " + waits_for_data_text(state.nodes.at("n1")));
}

TEST_F(ProblemsTest, TheCauseOfAnUnplaceableWorkloadNamesOnlyEligibleNodes) {
  for (const char* name : {"n1", "n2", "n3", "n4", "n5"}) node(name).info.zone = "a";
  node("n4").info.zone = node("n5").info.zone = "b";
  WorkloadSpec& spec = state.workloads["big"].spec;
  spec.name = "big";
  spec.command = {"big"};
  spec.constraints = {{.label = "zone", .value = "b"}};
  state.unplaceable.put("big", {"n1: zone", "n2: zone", "n3: zone", "n4: memory", "n5: memory"});
  EXPECT_EQ(problems().at(0).cause, "n4, n5: memory");
}

TEST_F(ProblemsTest, MixedVersionsOfLiveNodesAreOnlyANote) {
  node("a").info.version = "0.10.0";
  node("b").info.version = "0.9.0";
  const ClusterProblem note = problems().at(0);
  EXPECT_EQ(note.severity, Severity::Note);
  EXPECT_EQ(note.cause, "0.10.0 on a; 0.9.0 on b");
}

TEST_F(ProblemsTest, TheSameFaultOnThousandsOfNodesIsOneProblem) {
  for (int i = 0; i < 5000; ++i) node("n" + std::to_string(i)).faults = {{"router", "no haproxy"}};
  EXPECT_EQ(titles(), "the HTTP load balancer does not work on 5000 nodes; ");
}

TEST_F(ProblemsTest, AnAlertThatIsHeldAfterARecoveryIsOnlyANote) {
  place("app", "n1", Phase::Ready);
  const Alert held{
      {{"alertname", "WorkloadDown"}, {"severity", "critical"}, {"workload", "app"}}, {}, kNow};
  alerts = {{"id", &held}};
  EXPECT_EQ(titles(), "workload app has recovered; ");
  EXPECT_EQ(problems().at(0).severity, Severity::Note);
}

TEST_F(ProblemsTest, ANodeThatFailsAgainIsListedSinceItsLatestFailure) {
  fail("n1", 5s);
  const Alert held{{{"alertname", "NodeFailed"}, {"node", "n1"}}, {}, kNow - 1min};
  alerts = {{"id", &held}};
  EXPECT_EQ(problems().at(0).since, kNow - 5s);
}

TEST_F(ProblemsTest, EachFailedUnitIsNamed) {
  const auto failed = [](const char* unit, const char* node) {
    return Alert{
        {{"alertname", "Failed"}, {"name", unit}, {"node", node}}, {{"summary", unit}}, kNow};
  };
  const std::array all{failed("a.service", "n1"), failed("a.service", "n2"),
                       failed("b.service", "n1")};
  for (const Alert& one : all) alerts.push_back({fingerprint(one.labels), &one});
  EXPECT_EQ(titles(), "2 Failed alerts for a.service; b.service; ");
}

}  // namespace
}  // namespace muster::alerting
