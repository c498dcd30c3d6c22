// What the simulator's seeds do not reach: old masters, full disks, pauses, Alertmanagers.
#include "alerting/dispatcher.h"

#include <gtest/gtest.h>

#include "documents.h"
#include "failover/state/commands.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

struct DispatcherTest : testing::Test {
  DispatcherTest() {
    for (const char* name : {"n1", "n2"}) {
      state.nodes[name].info.state_version = kStateVersion;
      state.nodes[name].info.history_keep = 24h;
    }
  }
  [[nodiscard]] WallTime wall() const {
    return WallTime(1'700'000'000s) +
           std::chrono::floor<std::chrono::milliseconds>(now - Instant());
  }
  void elect() {
    dispatcher.emplace(DeliveryOptions{document}, "n1", state, version, now);
    dispatcher->of_cluster(cluster);
  }
  void elect_beside_an_alertmanager() {
    document = webhooks_to({});
    document->alertmanagers = {{.channel = Channel::Alertmanager}};
    elect();
  }
  void apply(const CommandBody& body) {
    ASSERT_LE(kind_of(body).since, version);
    ASSERT_TRUE(failover::apply(state, state.index + 1,
                                Command{.body = body, .at = wall(), .version = version}));
  }
  void write() {
    const std::vector<CommandBody> bodies = dispatcher->take_commands(now);
    for (const CommandBody& body : bodies) ASSERT_NO_FATAL_FAILURE(apply(body));
    if (!bodies.empty()) dispatcher->on_written(true, now += write_takes);
  }
  // "+A": fires, "-A": is over; "beat". Receivers take everything.
  std::string during(Duration time) {
    std::string told;
    for (const Instant end = now + time; now < end; now += 10ms) {
      if (full) dispatcher->go_on_unwritten(wall(), now);
      dispatcher->step(state, version, wall(), now);
      write();
      if (dispatcher->take_question(now)) dispatcher->on_confirmed(leads, now += answer_takes);
      for (const Deliver& order : dispatcher->take_deliveries()) {
        if (order.to->channel == Channel::Heartbeat) told += "beat";
        for (const NotifiedAlert& one : order.notification.alerts)
          told.append(one.firing ? "+" : "-").append(one.alert.labels.at("alertname"));
        if (answers) dispatcher->on_delivery(order.id, {200, {}, {}}, wall(), now);
      }
    }
    return told;
  }
  void says(const NodeName& node, const std::vector<std::string>& names) {
    rpc::NodeAlerts said{.whole = true};
    for (const std::string& name : names)
      said.firing.push_back({{{"alertname", name}, {"node", node}}, {}, wall()});
    dispatcher->of_node(node, said);
  }

  Instant now{100s};
  ClusterState state;
  std::uint32_t version = kStateVersion;
  bool full = false;
  bool leads = true;
  bool answers = true;  // receivers do
  Duration write_takes{0};
  Duration answer_takes{0};
  std::shared_ptr<Document> document = webhooks_to({"ops"});
  std::vector<Alert> cluster;
  std::optional<Dispatcher> dispatcher;
};

TEST_F(DispatcherTest, ManySilencesAreMatchedInSlicesAndNothingIsSentBefore) {
  std::size_t tried = 0;
  DeliveryOptions options{document};
  options.whole_match = [&](std::string_view text, const std::string& pattern) {
    ++tried;
    return Result<bool>(pattern == ".*|7" && text != "A");
  };
  for (int i = 0; i < 300; ++i) {
    const Matcher matcher{"alertname", MatchKind::Regex, ".*|" + std::to_string(i)};
    state.silences[std::to_string(i)] = {{matcher}, wall(), wall() + 1h, "", ""};
    cluster.push_back({{{"alertname", i == 0 ? "A" : "B" + std::to_string(i)}}, {}, wall()});
  }
  dispatcher.emplace(options, "n1", state, version, now);
  dispatcher->of_cluster(cluster);
  std::string told;
  for (int step = 0; step < 1500; ++step) {
    told += during(10ms);
    ASSERT_LT(std::exchange(tried, 0), 300U * 300U / 2);
  }
  EXPECT_EQ(told, "+A");
}

TEST_F(DispatcherTest, BesideAnOldMasterItWritesWhatThatOneReadsAndRepeatsNothingAfterItsUpgrade) {
  version = 3;
  cluster = {{{{"alertname", "NodeFailed"}}, {}, wall()}};
  elect();
  says("n2", {"A"});
  EXPECT_EQ(during(2s), "+NodeFailed");
  EXPECT_NE(state.alerts.begin()->second.notified_at, WallTime{});
  elect();
  says("n2", {"A"});
  EXPECT_EQ(during(9s), "");
  version = kStateVersion;
  EXPECT_EQ(during(9s), "+A");
  elect();
  EXPECT_EQ(during(9s), "");
  dispatcher->of_cluster({});
  EXPECT_EQ(during(9s), "-NodeFailed");
  EXPECT_EQ(state.alerts.size(), 1U);
}

TEST_F(DispatcherTest, BesideAnOldMasterWhoWasEscalatedToHearsTheEndFromTheNextCoordinator) {
  version = 3;
  document = webhooks_to({"ops", "boss"});
  document->route.receivers = {0};
  document->route.escalate = {{5s, 1}};
  cluster = {{{{"alertname", "NodeFailed"}}, {}, wall()}};
  elect();
  EXPECT_EQ(during(9s), "+NodeFailed+NodeFailed");
  cluster.clear();
  elect();
  EXPECT_EQ(during(9s), "-NodeFailed-NodeFailed");
}

TEST_F(DispatcherTest, WhatEndsAndIsBackAroundItsAnnouncementIsAnnouncedAgain) {
  const WallTime begun = wall();
  const auto post = [&](WallTime ends_at) {
    AlertRecord alert{{{"alertname", "A"}}, {}, begun};
    alert.ends_at = ends_at;
    apply(PostAlerts{{alert}});
  };
  elect();
  post(begun + 1h);
  std::vector<CommandBody> announcement;
  for (const Instant end = now + 9s; announcement.empty() && now < end; now += 10ms) {
    dispatcher->step(state, version, wall(), now);
    announcement = dispatcher->take_commands(now);
  }
  ASSERT_EQ(announcement.size(), 1U);
  post(wall());
  apply(announcement[0]);
  post(begun + 1h);
  dispatcher->on_written(true, now);
  answers = false;
  EXPECT_EQ(during(2s), "+A");
  post(wall());
  answers = true;
  elect();
  EXPECT_EQ(during(9s), "-A");
}

TEST_F(DispatcherTest, WhatMayBeInhibitedWaitsForTheNodesForTenSecondsAtMost) {
  document->inhibit_rules = {
      {{{"alertname", MatchKind::Equal, "Down"}}, {{"alertname", MatchKind::Equal, "Slow"}}, {}}};
  elect();
  says("n1", {"Slow", "Other"});
  EXPECT_EQ(during(5s), "+Other");
  says("n2", {"Down"});
  EXPECT_EQ(during(20s), "+Down");
  state.alerts.clear();
  elect();
  says("n1", {"Slow"});
  EXPECT_EQ(during(9900ms), "");
  EXPECT_EQ(during(1s), "+Slow");
}

TEST_F(DispatcherTest, OfThousandsAllAreWrittenDownInPartsBeforeAnyIsTold) {
  constexpr std::ptrdiff_t kMany = 2500;
  for (int i = 0; i < kMany; ++i)
    cluster.push_back({{{"alertname", "A"}, {"i", std::to_string(i)}}, {}, wall()});
  const auto on_record = [&](bool accepted) {
    return std::count_if(state.alerts.begin(), state.alerts.end(), [&](const auto& one) {
      const std::vector<AlertTold>& told = one.second.told;
      return !told.empty() && (told[0].accepted_at != WallTime{}) == accepted;
    });
  };
  elect();
  std::set<std::ptrdiff_t> announced;
  std::string told;
  for (int turn = 0; turn < 200 && told.empty(); ++turn) {
    announced.insert(on_record(false));
    told = during(10ms);
  }
  EXPECT_EQ(announced, (std::set<std::ptrdiff_t>{0, 1000, 2000, kMany}));
  EXPECT_EQ(std::ssize(told), 2 * kMany);
  EXPECT_EQ(during(1s), "");
  EXPECT_EQ(on_record(true), kMany);
}

TEST_F(DispatcherTest, ANodeSpeaksOnlyOfItself) {
  elect();
  dispatcher->of_node("n1", {true, {{{{"alertname", "A"}, {"node", "n2"}}, {}}}});
  EXPECT_EQ(during(2s), "");
  says("n2", {"A"});
  EXPECT_EQ(during(2s), "+A");
  dispatcher->of_node("n1", {false, {}, {state.alerts.begin()->first}});
  EXPECT_EQ(during(9s), "");
}

TEST_F(DispatcherTest, WhileDisksAreFullPeopleAreToldAndTheMastersLater) {
  elect();
  full = true;
  says("n2", {"A"});
  EXPECT_EQ(during(2s), "+A");
  EXPECT_TRUE(state.alerts.empty());
  full = false;
  EXPECT_EQ(during(9s), "");
  elect();
  says("n2", {});
  EXPECT_EQ(during(9s), "-A");
  EXPECT_TRUE(state.alerts.empty());
}

TEST_F(DispatcherTest, AfterAPauseNothingIsSentUntilAQuorumHasAnswered) {
  elect();
  says("n2", {"A"});
  while (state.alerts.empty() || state.alerts.begin()->second.told.empty())
    ASSERT_EQ(during(10ms), "");
  now += 5s;
  dispatcher->step(state, version, wall(), now);
  EXPECT_TRUE(dispatcher->take_deliveries().empty());
  EXPECT_EQ(during(1s), "+A");
}

TEST_F(DispatcherTest, WritesThatEndLateLetNoDeposedCoordinatorSpeak) {
  elect();
  write_takes = 2s;
  leads = false;
  says("n2", {"A"});
  EXPECT_EQ(during(30s), "");
  leads = true;  // only its disks were slow
  EXPECT_EQ(during(200ms), "+A");
}

TEST_F(DispatcherTest, MastersThatAreAlwaysSlowTellInTheEnd) {
  elect();
  write_takes = answer_takes = 1s;
  says("n2", {"A"});
  EXPECT_EQ(during(8s), "");
  EXPECT_EQ(during(4s), "+A");
}

TEST(MandateTest, AnAnswerThatIsReadAfterAStallNeverCounts) {
  LeaderLease mandate;
  Instant now{100s};
  for (int answer = 1; answer <= LeaderLease::kLateAnswersMax; ++answer) {
    mandate.on_asked(now);
    mandate.on_answer(true, now += answer < LeaderLease::kLateAnswersMax ? 1s : 90s);
    EXPECT_FALSE(mandate.holds(now));
  }
}

TEST_F(DispatcherTest, TheHeartbeatNeedsAnEvaluationAndAWriteEachTime) {
  document->heartbeat = {.channel = Channel::Heartbeat};
  elect();
  EXPECT_EQ(during(70s), "");
  dispatcher->on_own_rules_evaluated();
  EXPECT_EQ(during(1s), "beat");
  dispatcher->on_own_rules_evaluated();
  full = true;
  EXPECT_EQ(during(70s), "");
  full = false;
  EXPECT_EQ(during(70s), "beat");
}

TEST_F(DispatcherTest, AnAlertmanagerHearsEachMinuteAndOfAnEndForAQuarterOfAnHour) {
  elect_beside_an_alertmanager();
  says("n2", {"A"});
  EXPECT_EQ(during(150s), "+A+A+A");
  says("n2", {});
  EXPECT_EQ(during(20min).size(), 2U * 16);
  EXPECT_EQ(during(2min), "");
}

TEST_F(DispatcherTest, AnEndThatAnAlertmanagerHasNotTakenOutlastsAnotherDocument) {
  elect_beside_an_alertmanager();
  says("n2", {"A"});
  EXPECT_EQ(during(1s), "+A");
  answers = false;
  says("n2", {});
  EXPECT_EQ(during(1s), "-A");
  ASSERT_TRUE(state.alerts.empty());
  dispatcher->configure(DeliveryOptions{std::make_shared<Document>(*document)});
  EXPECT_EQ(during(1s), "-A");
}

TEST_F(DispatcherTest, AnAlertmanagerHearsAtOnceThatAPostedAlertEndsLater) {
  elect_beside_an_alertmanager();
  const WallTime begun = wall();
  const auto posted_until = [&](std::chrono::seconds end) {
    const PostAlerts post{{{.labels = {{"alertname", "A"}},
                            .annotations = {},
                            .starts_at = begun,
                            .ends_at = begun + end}}};
    EXPECT_TRUE(failover::apply(state, state.index + 1,
                                Command{.body = post, .at = wall(), .version = version}));
    return during(1s);
  };
  EXPECT_EQ(posted_until(10s), "+A");
  EXPECT_EQ(posted_until(20s), "+A");
  for (const auto echo : {20s, 10s}) EXPECT_EQ(posted_until(echo), "");
}

}  // namespace
}  // namespace muster::alerting
