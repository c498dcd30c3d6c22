#include "alerting/rules.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "base/model/legacy_texts.h"

namespace muster::alerting {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr WallTime kNow{seconds(1'700'000'000)};

struct RulesTest : testing::Test {
  std::vector<Alert> at(WallTime now) { return evaluate(state, now, options); }
  std::vector<Alert> now() { return at(kNow); }

  Placement& place(InstanceId id, const std::string& workload, Phase phase, WallTime since) {
    Placement& placement = state.placements[id];
    placement.instance = id;
    placement.workload = workload;
    placement.node = "n" + std::to_string(id);
    placement.placed_at = kNow - hours(1);
    placement.status.instance = id;
    placement.status.phase = phase;
    placement.status.at = since;
    return placement;
  }
  void elected(const std::string& node, const std::string& text, WallTime when) {
    state.events.push_back({state.next_event++, when, "coordinator-elected", "node/" + node, text});
  }

  ClusterState state;
  RuleOptions options{.cluster = "lab"};
};

TEST_F(RulesTest, ACalmClusterHasNoAlerts) {
  state.nodes["n1"].info.name = "n1";
  place(1, "web", Phase::Ready, kNow - hours(1));
  EXPECT_TRUE(now().empty());
}

TEST_F(RulesTest, AFailoverOfPlainReplicasEndsAfterAMinuteIfAllAreReady) {
  WorkloadRecord& record = state.workloads["vip"];
  record.spec.name = "vip";
  record.spec.command = {"nginx"};
  record.spec.replicas = 2;
  record.setbacks = {{.at = kNow, .what = "failed over to n1: it ended", .failover = true}};
  const auto fires = [&] {
    return std::ranges::any_of(
        now(), [](const Alert& one) { return one.labels.at("alertname") == "GroupFailedOver"; });
  };
  place(1, "vip", Phase::Ready, kNow - hours(1));
  place(2, "vip", Phase::Ready, kNow);
  EXPECT_TRUE(fires());
  state.workloads["vip"].setbacks = {{.at = kNow - seconds(60), .what = "", .failover = true}};
  EXPECT_FALSE(fires());
  state.workloads["vip"].spec.group.emplace();
  EXPECT_TRUE(fires());
}

TEST_F(RulesTest, AFailedNodeIsCriticalSinceItFailed) {
  NodeRecord& node = state.nodes["n1"];
  node.state = NodeState::Failed;
  node.since = kNow - seconds(5);
  node.info.name = "n1";
  node.info.zone = "z1";
  place(1, "web", Phase::Ready, kNow - hours(1)).lost = true;
  state.nodes["n2"].state = NodeState::Left;
  const auto alerts = now();
  ASSERT_EQ(alerts.size(), 1U);
  EXPECT_EQ(alerts[0].labels, (Labels{{"alertname", "NodeFailed"},
                                      {"cluster", "lab"},
                                      {"node", "n1"},
                                      {"severity", "critical"},
                                      {"zone", "z1"}}));
  EXPECT_EQ(alerts[0].starts_at, kNow - seconds(5));
  EXPECT_FALSE(alerts[0].annotations.at("summary").empty());
  EXPECT_NE(alerts[0].annotations.at("description").find("web"), std::string::npos);
  state.nodes["n1"].info.zone.clear();
  EXPECT_FALSE(now()[0].labels.contains("zone"));
}

TEST_F(RulesTest, TheBrakeStandsForItsNodesAndLaterOnesAndEndsNothingThatWasTold) {
  const auto fails = [&](const char* name, WallTime when) {
    state.nodes[name].info.name = name;
    state.nodes[name].state = NodeState::Failed;
    state.nodes[name].since = when;
  };
  fails("n1", kNow - hours(1));
  fails("n2", kNow - seconds(9));
  state.alerts[fingerprint(now().at(1).labels)];
  fails("n3", kNow - seconds(5));
  fails("n4", kNow);
  state.brake = Brake{kNow - seconds(5), {"n2", "n3"}};
  const auto alerts = now();
  ASSERT_EQ(alerts.size(), 3U);
  EXPECT_TRUE(alerts[0].annotations.at("description").starts_with("failed: n2; n3; n4;"));
  EXPECT_EQ(alerts[1].labels.at("node"), "n1");
  EXPECT_FALSE(alerts[1].muted);
  EXPECT_EQ(muted_by(state, alerts[2].labels), "brake");
  EXPECT_TRUE(alerts[2].muted);
}

TEST_F(RulesTest, MaintenanceMutesWhatIsAboutItsNodeAndNoLostQuorum) {
  state.nodes["n1"].info.name = "n1";
  state.nodes["n1"].state = NodeState::Failed;
  state.nodes["n1"].maintenance = Maintenance::Cordoned;
  EXPECT_TRUE(now().at(0).muted);
  EXPECT_EQ(muted_by(state, quorum_lost("lab", "n1", kNow).labels), "");
}

TEST_F(RulesTest, TheTimeWithoutAnActiveCopyCountsFromTheLastOneWhateverIsTriedSince) {
  state.workloads["db"].spec.group.emplace();
  state.nodes["n1"].since = kNow - seconds(5);
  const auto turn = [&](const char* kind, WallTime when) {
    state.events.push_back(
        {state.next_event++, when, kind, "instance/1", "instance 1 of db on n1"});
  };
  Placement& copy = place(1, "db", Phase::Ready, kNow - hours(1));
  copy.active = true;
  copy.status.standing = Standing::Active;
  turn("activated", kNow - hours(1));
  turn("member-active", kNow - hours(1));
  EXPECT_TRUE(now().empty());
  copy.lost = true;
  EXPECT_TRUE(at(kNow + seconds(9)).empty());
  EXPECT_EQ(at(kNow + seconds(10)).at(0).labels.at("alertname"), "NoActiveCopy");
  copy.active = false;
  turn("activated", kNow);
  turn("member-unfit", kNow + seconds(14));
  EXPECT_TRUE(at(kNow + seconds(14)).empty());
  EXPECT_EQ(at(kNow + seconds(15)).at(0).starts_at, kNow + seconds(15));
}

TEST_F(RulesTest, NoActiveCopyFiresUntilOneIsActiveAlsoIfItsNodeFailsMeanwhile) {
  state.workloads["db"].spec.group.emplace();
  Placement& copy = place(1, "db", Phase::Ready, kNow - hours(1));
  copy.active = true;
  copy.status.standing = Standing::Active;
  copy.lost = true;
  state.nodes["n1"].since = kNow - hours(1);
  const Alert firing = now().at(0);
  ASSERT_EQ(firing.labels.at("alertname"), "NoActiveCopy");
  state.nodes["n1"].since = kNow;
  ASSERT_TRUE(now().empty()) << "it has not been recorded, so it waits";
  state.alerts.put(fingerprint(firing.labels), record_of(firing));
  ASSERT_EQ(now().size(), 1U);
  EXPECT_EQ(now()[0].labels, firing.labels);
  state.placements[1].lost = false;
  EXPECT_TRUE(now().empty());
}

TEST_F(RulesTest, ACrashLoopIsOneAlertUntilItHasSettled) {
  Placement& placement = place(1, "web", Phase::Backoff, kNow);
  placement.status.restarts = 2;
  EXPECT_TRUE(now().empty());
  placement.status.restarts = 3;
  ASSERT_EQ(now().size(), 1U);
  EXPECT_EQ(now()[0].labels.at("alertname"), "WorkloadFailing");
  EXPECT_EQ(now()[0].labels.at("workload"), "web");
  EXPECT_EQ(now()[0].starts_at, kNow);
  placement.status.phase = Phase::Starting;
  EXPECT_EQ(now().size(), 1U);
  placement.status.phase = Phase::Ready;
  EXPECT_EQ(at(kNow + seconds(60) - milliseconds(1)).size(), 1U);
  EXPECT_TRUE(at(kNow + seconds(60)).empty());
}

struct FiringWorkloadFailing : RulesTest {
  FiringWorkloadFailing() {
    state.workloads["web"].spec.name = "web";
    state.workloads["web"].spec.command = {"web"};
    place(1, "web", Phase::Running, kNow - hours(1));
    place(2, "other", Phase::Starting, kNow);
    const Alert alert = evaluate(state, kNow, options, &known).at(0);
    id = fingerprint(alert.labels);
    state.alerts.put(id, record_of(alert));
  }
  bool fires() {
    const std::vector<Alert> alerts = evaluate(state, kNow, options, &known);
    return std::ranges::any_of(alerts, [](const Alert& alert) {
      return text_in(alert.labels, "alertname") == "WorkloadFailing";
    });
  }
  RuleCandidates known;
  std::string id;
};

TEST_F(FiringWorkloadFailing, ContinuesAcrossARestartUntilTheInstanceIsReady) {
  for (const Phase phase : {Phase::Backoff, Phase::Starting, Phase::Running}) {
    place(1, "web", phase, kNow).status.restarts = 1;
    EXPECT_TRUE(fires()) << to_text(phase);
  }
  place(1, "web", Phase::Ready, kNow);
  EXPECT_FALSE(fires());
  state.alerts[id].over = true;
  place(1, "web", Phase::Running, kNow);
  EXPECT_FALSE(fires()) << "after its end, it waits again";
}

TEST_F(FiringWorkloadFailing, ContinuesWhileAReadyInstanceKeepsExitingWithZero) {
  place(1, "web", Phase::Ready, kNow).status.why = kKeepsExiting;
  EXPECT_TRUE(fires());
  place(1, "web", Phase::Ready, kNow - hours(1)).status.why = kKeepsExiting;
  EXPECT_FALSE(fires());
}

TEST_F(FiringWorkloadFailing, ContinuesWhileTheInstanceIsReplaced) {
  place(1, "web", Phase::Stopping, kNow).wanted = Wanted::Stop;
  EXPECT_TRUE(fires());
  state.placements.erase(1);
  EXPECT_TRUE(fires());
  place(3, "web", Phase::Ready, kNow);
  place(4, "web", Phase::Starting, kNow);
  EXPECT_FALSE(fires()) << "an extra instance of a rollout is not waited for";
}

TEST_F(FiringWorkloadFailing, EndsWhenNoInstanceIsWanted) {
  state.placements.erase(1);
  state.workloads["web"].spec.replicas = 0;
  EXPECT_FALSE(fires());
  state.workloads.erase("web");
  EXPECT_FALSE(fires());
}

TEST_F(RulesTest, WhatWasKnownOfCopiesFollowsTheirChanges) {
  RuleCandidates known;
  const auto told = [&] {
    std::string text;
    for (const Alert& alert : evaluate(state, kNow, options, &known))
      text += alert.annotations.at("description");
    return text;
  };
  place(1, "web", Phase::Ready, kNow);
  EXPECT_EQ(told(), "");
  state.placements[1].status.restarts = 3;
  EXPECT_NE(told().find("restarted 3 times"), std::string::npos);
  state.placements[1].lost = true;
  state.nodes["n1"].state = NodeState::Failed;
  EXPECT_EQ(told().find("restarted"), std::string::npos);
  EXPECT_NE(told().find("ran there: web"), std::string::npos);
  place(2, "web", Phase::Ready, kNow);
  state.placements[2].lost = true;
  state.placements[2].node = "n1";
  EXPECT_TRUE(told().ends_with("ran there: web")) << told();
  state.placements.erase(InstanceId{2});
  state.placements.erase(InstanceId{1});
  EXPECT_NE(told().find("no workload ran there"), std::string::npos);
  EXPECT_TRUE(known.instances().empty());
}

TEST_F(RulesTest, AnAgentsClockFarAheadKeepsNoAlertForEver) {
  place(1, "web", Phase::Ready, kNow + hours(24)).status.restarts = 9;
  EXPECT_TRUE(now().empty());
}

TEST_F(RulesTest, ARefusedCopyIsFailingAtOnceWithItsReason) {
  place(1, "web", Phase::Refused, kNow).status.why = "no such user";
  ASSERT_EQ(now().size(), 1U);
  EXPECT_NE(now()[0].annotations.at("description").find("no such user"), std::string::npos);
}

TEST_F(RulesTest, ACopyThatDoesNotGetReadyIsFailingAfterAMinute) {
  place(1, "web", Phase::Running, kNow);
  EXPECT_TRUE(at(kNow + seconds(60) - milliseconds(1)).empty());
  const auto alerts = at(kNow + seconds(60));
  ASSERT_EQ(alerts.size(), 1U);
  EXPECT_EQ(alerts[0].starts_at, kNow + seconds(60));
}

TEST_F(RulesTest, ACopyThatDoesNotGetReadyIsFailingWithWhatItsProbeSays) {
  place(1, "web", Phase::Running, kNow - hours(1)).status.probe = "GET http://n1/: status 404";
  EXPECT_TRUE(now().at(0).annotations.at("description").ends_with(": GET http://n1/: status 404"));
}

TEST_F(RulesTest, AJobThatFailedForGoodIsFailingAndOneThatIsDoneIsNot) {
  Placement& job = place(1, "backup", Phase::Done, kNow - hours(1));
  job.status.why = "exit 3";
  EXPECT_TRUE(now().empty());
  job.status.failed = true;
  const Alert alert = now().at(0);
  EXPECT_EQ(alert.labels.at("alertname"), "WorkloadFailing");
  EXPECT_EQ(alert.starts_at, kNow - hours(1));
  EXPECT_TRUE(alert.annotations.at("description").ends_with("is not tried again: exit 3"));
  job.lost = true;
  EXPECT_EQ(now().at(0).labels, alert.labels);
}

TEST_F(RulesTest, ACopyThatMovesIsOneAlertUntilItHasSettledOrIsGivenUp) {
  WorkloadRecord& web = state.workloads["web"];
  web.spec.name = "web";
  web.spec.restart.attempts = 3;
  web.spec.restart.moves = 1;
  Placement& copy = place(1, "web", Phase::Done, kNow);
  copy.status.failed = true;
  copy.status.why = "given up after 3 restarts: exit 1";
  EXPECT_EQ(now().at(0).labels.at("alertname"), "WorkloadFailing");
  EXPECT_TRUE(
      now()[0].annotations.at("description").starts_with("instance 1 on n1 is to be moved"));
  copy.given_up_on = {"n7"};
  ASSERT_EQ(now().size(), 1U);
  EXPECT_EQ(now()[0].labels.at("alertname"), "WorkloadGivenUp");
  EXPECT_EQ(now()[0].labels.at("workload"), "web");
  EXPECT_EQ(now()[0].labels.at("severity"), "critical");
  EXPECT_EQ(now()[0].starts_at, kNow);
  EXPECT_TRUE(now()[0]
                  .annotations.at("description")
                  .starts_with("instance 1 on n1 was given up after 3 restarts: exit 1, and before "
                               "that on n7; apply"));
  copy.status.phase = Phase::Ready;
  copy.status.failed = false;
  EXPECT_EQ(now().at(0).labels.at("alertname"), "WorkloadFailing") << "it has only just been moved";
  EXPECT_TRUE(at(kNow + seconds(60)).empty());
}

TEST_F(RulesTest, EveryAlertAndLabelIsAmongThoseThatAreListed) {
  state.nodes["n1"].state = NodeState::Failed;
  state.nodes["n1"].info.zone = "a";
  place(1, "web", Phase::Refused, kNow).status.address_conflict = "another host answers";
  state.unplaceable["db"] = {"n1: full"};
  state.workloads["mail"].spec.name = "mail";
  state.workloads["mail"].spec.restart.attempts = 3;
  place(2, "mail", Phase::Done, kNow).status.failed = true;
  elected("n2", "n2 is coordinator in term 7, after n1 (why)", kNow);
  options.brakes.flaps = 1;
  state.brake = Brake{kNow, {"n9"}};
  state.nodes["n1"].setbacks = {{kNow, "it failed"}};
  state.rollout.stage = Stage::Reverted;
  state.workloads["pg"].spec.group.emplace();
  state.workloads["pg"].setbacks = {{kNow, "failed over to n2: it ended"}};
  state.workloads["pg"].failed_release = FailedRelease{"n1", kNow, "onRelease failed: exit 1"};
  state.workloads["mail"].roll = {.stage = Stage::Canary, .pause = Pause::Failed};
  state.workloads["nightly"].spec.job.emplace();
  state.jobs["nightly"].next = kNow - std::chrono::hours(1);
  state.jobs["nightly"].runs.emplace_back().state = RunState::Failed;
  std::vector<Alert> all = now();
  all.push_back(quorum_lost("lab", "n1", kNow));
  all.push_back(planner_suspended("lab", "web", "", kNow));
  std::set<std::string_view> names;
  std::set<std::string_view> labels;
  std::set<std::string_view> severities;
  for (const Alert& alert : all) {
    names.insert(alert.labels.at("alertname"));
    severities.insert(alert.labels.at("severity"));
    for (const auto& [label, value] : alert.labels) labels.emplace(label);
  }
  for (const BuiltinAlert& one : builtin_alerts())
    EXPECT_EQ(names.contains(one.name), one.source != BuiltinAlert::Source::SharedName) << one.name;
  EXPECT_TRUE(std::equal(labels.begin(), labels.end(), kAlertLabels.begin(), kAlertLabels.end()));
  EXPECT_TRUE(
      std::equal(severities.begin(), severities.end(), kSeverities.begin(), kSeverities.end()));
}

TEST_F(RulesTest, CopiesThatAreLostOrBeingStoppedOrDoneAreNotFailing) {
  place(1, "web", Phase::Running, kNow - hours(1)).lost = true;
  place(2, "web", Phase::Running, kNow - hours(1)).wanted = Wanted::Stop;
  place(3, "web", Phase::Done, kNow - hours(1)).status.restarts = 5;
  EXPECT_TRUE(now().empty());
}

TEST_F(RulesTest, FailingCopiesOfOneWorkloadAreOneAlertSinceTheFirst) {
  for (InstanceId id = 1; id <= 30; ++id) {
    place(id, "web", Phase::Refused, kNow - seconds(static_cast<int>(id)));
  }
  const auto alerts = now();
  ASSERT_EQ(alerts.size(), 1U);
  EXPECT_EQ(alerts[0].starts_at, kNow - seconds(30));
  EXPECT_TRUE(alerts[0].annotations.at("description").ends_with("and 20 more"));
}

TEST_F(RulesTest, AnUnplaceableWorkloadListsItsReasonsSinceTheEvent) {
  state.workloads["web"].applied_at = kNow - hours(2);
  state.unplaceable["web"] = {"n1: not enough memory", "n2: failed"};
  EXPECT_EQ(now().at(0).starts_at, kNow - hours(2));
  state.events.push_back({1, kNow - hours(1), "unplaceable", "workload/web", "no node"});
  state.events.push_back({2, kNow, "unplaceable", "workload/other", "no node"});
  const auto alerts = now();
  ASSERT_EQ(alerts.size(), 1U);
  EXPECT_EQ(alerts[0].labels.at("alertname"), "WorkloadUnplaceable");
  EXPECT_EQ(alerts[0].starts_at, kNow - hours(1));
  EXPECT_EQ(alerts[0].annotations.at("description"), "n1: not enough memory; n2: failed");
}

TEST_F(RulesTest, AWorkloadThatWaitsForARebootIsLeftToWorkloadDown) {
  state.workloads["db"].spec.name = "db";
  state.workloads["db"].spec.command = {"/bin/db"};
  state.unplaceable["db"] = {"n1: left"};
  state.nodes["n1"].state = NodeState::Left;
  state.nodes["n1"].since = kNow - seconds(20);
  EXPECT_TRUE(now().empty());
  state.nodes["n1"].since = kNow - hours(1);
  EXPECT_EQ(now().at(0).labels.at("alertname"), "WorkloadUnplaceable");
}

TEST_F(RulesTest, OneAlertStandsForTheUnplaceableWorkloadsBeyondTheLimit) {
  for (std::size_t i = 0; i < kAlertsOfRuleMax + 7; ++i)
    state.unplaceable.put("w" + std::to_string(i), {"n1: failed"});
  const auto alerts = now();
  ASSERT_EQ(alerts.size(), kAlertsOfRuleMax + 1);
  EXPECT_EQ(alerts.back().annotations.at("summary"), "no node can take 7 more workloads");
}

TEST_F(RulesTest, AChangeOfCoordinatorFiresForAMinute) {
  elected("n2", "n2 is coordinator in term 7, after n1 (n1 lost its quorum, after a while)", kNow);
  const auto alerts = at(kNow + seconds(60) - milliseconds(1));
  ASSERT_EQ(alerts.size(), 1U);
  EXPECT_EQ(alerts[0].labels.at("alertname"), "CoordinatorChanged");
  EXPECT_EQ(alerts[0].labels.at("from"), "n1");
  EXPECT_EQ(alerts[0].labels.at("to"), "n2");
  EXPECT_EQ(alerts[0].starts_at, kNow);
  EXPECT_TRUE(at(kNow + seconds(60)).empty());
}

TEST_F(RulesTest, AChangeToACoordinatorWhoseClockIsAheadEndsByTheClockOfTheNext) {
  elected("n2", "n2 is coordinator in term 7, after n1", kNow + hours(24));
  elected("n3", "n3 is coordinator in term 8, after n2", kNow);
  EXPECT_EQ(now().size(), 2U);
  EXPECT_TRUE(at(kNow + seconds(60)).empty());
  EXPECT_TRUE(at(kNow + hours(24)).empty());
}

TEST_F(RulesTest, ALateReportOfACopyDoesNotEndAChangeOfCoordinator) {
  elected("n2", "n2 is coordinator in term 7, after n1", kNow - seconds(80));
  EventRecord late = state.events.back();
  late.kind = "instance-backoff";
  elected("n3", "n3 is coordinator in term 8, after n2", kNow);
  state.events.push_back(late);
  EXPECT_EQ(now().size(), 1U);
}

TEST_F(RulesTest, TheFirstElectionAndARepeatedOneAreNoChange) {
  elected("n1", "n1 is coordinator in term 1", kNow);
  elected("n1", "n1 is coordinator in term 2 (restarted, after an upgrade)", kNow);
  EXPECT_TRUE(now().empty());
}

TEST_F(RulesTest, TheSameChangeTwiceIsOneAlertSinceTheLast) {
  elected("n2", "n2 is coordinator in term 2, after n1", kNow - seconds(20));
  elected("n1", "n1 is coordinator in term 3, after n2", kNow - seconds(10));
  elected("n2", "n2 is coordinator in term 4, after n1", kNow);
  const auto alerts = now();
  ASSERT_EQ(alerts.size(), 2U);
  EXPECT_EQ(alerts[0].starts_at, kNow);
  EXPECT_EQ(alerts[1].starts_at, kNow - seconds(10));
}

// Each takes the time of its `for` and its begin from the replicated state alone: whoever evaluates
// it, and since whenever, says the same.
TEST_F(RulesTest, ANewCoordinatorGivesTheSameStartsAt) {
  state.nodes["n1"].state = NodeState::Failed;
  state.nodes["n1"].since = kNow - seconds(5);
  place(2, "slow", Phase::Starting, kNow - hours(1));
  place(3, "loops", Phase::Backoff, kNow - seconds(7)).status.restarts = 9;
  state.workloads["large"].applied_at = kNow - hours(2);
  state.unplaceable["large"] = {"n1: failed"};
  elected("n3", "n3 is coordinator in term 7, after n1", kNow - seconds(3));
  const auto before = now();
  ASSERT_EQ(before.size(), 5U);
  elected("n4", "n4 is coordinator in term 8, after n3", kNow + seconds(2));
  const ClusterState taken_over = state;  // as the new one has it out of its log
  std::map<std::string, WallTime> after;
  for (const Alert& alert : evaluate(taken_over, kNow + seconds(4), options)) {
    after[fingerprint(alert.labels)] = alert.starts_at;
  }
  EXPECT_EQ(after.size(), 6U);
  for (const Alert& alert : before) EXPECT_EQ(after.at(fingerprint(alert.labels)), alert.starts_at);
}

TEST_F(RulesTest, QuorumLostNamesTheMasterThatSaysSo) {
  const Alert alert = quorum_lost("lab", "n3", kNow);
  EXPECT_EQ(alert.labels.at("alertname"), "QuorumLost");
  EXPECT_EQ(alert.labels.at("node"), "n3");
  EXPECT_EQ(alert.labels.at("severity"), "critical");
  EXPECT_EQ(alert.starts_at, kNow);
  EXPECT_TRUE(alert.annotations.contains("summary") && alert.annotations.contains("description"));
}

}  // namespace
}  // namespace muster::alerting
