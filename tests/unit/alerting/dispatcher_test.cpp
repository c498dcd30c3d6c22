// Tests Dispatcher in cases that the simulator does not reach: full disks,
// a stalled coordinator, and forwarding to an Alertmanager.
#include "alerting/dispatcher.h"

#include <gtest/gtest.h>

#include "example_configs.h"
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
    dispatcher.emplace(DeliveryOptions{config}, "n1", state, now);
    dispatcher->of_cluster(cluster);
  }
  void elect_with_alertmanager() {
    config = webhooks_to({});
    config->alertmanagers = {{.channel = Channel::Alertmanager}};
    elect();
  }
  void apply(const CommandBody& body) {
    ASSERT_TRUE(failover::apply(state, state.index + 1,
                                Command{.body = body, .at = wall(), .version = kStateVersion}));
  }
  void write() {
    const std::vector<CommandBody> bodies = dispatcher->take_commands(now);
    for (const CommandBody& body : bodies) ASSERT_NO_FATAL_FAILURE(apply(body));
    if (!bodies.empty()) dispatcher->on_written(true, now += write_takes);
  }
  // Runs for `time` and returns what was sent: "+A" for firing, "-A" for resolved, and "beat" for a
  // heartbeat. Receivers accept everything.
  std::string during(Duration time) {
    std::string sent;
    for (const Instant end = now + time; now < end; now += 10ms) {
      if (full) dispatcher->continue_without_writes(wall(), now);
      dispatcher->step(state, wall(), now);
      write();
      if (dispatcher->take_leadership_query(now))
        dispatcher->on_confirmed(leads, now += answer_takes);
      for (const Deliver& order : dispatcher->take_deliveries()) {
        if (order.to->channel == Channel::Heartbeat) sent += "beat";
        for (const NotifiedAlert& one : order.notification.alerts)
          sent.append(one.firing ? "+" : "-").append(one.alert.labels.at("alertname"));
        if (answers) dispatcher->on_delivery(order.id, {200, {}, {}}, wall(), now);
      }
    }
    return sent;
  }
  void node_reports(const NodeName& node, const std::vector<std::string>& names) {
    rpc::NodeAlerts report{.whole = true};
    for (const std::string& name : names)
      report.firing.push_back({{{"alertname", name}, {"node", node}}, {}, wall()});
    dispatcher->of_node(node, report);
  }

  Instant now{100s};
  ClusterState state;
  bool full = false;
  bool leads = true;
  bool answers = true;  // whether receivers respond
  Duration write_takes{0};
  Duration answer_takes{0};
  std::shared_ptr<AlertingConfig> config = webhooks_to({"ops"});
  std::vector<Alert> cluster;
  std::optional<Dispatcher> dispatcher;
};

TEST_F(DispatcherTest, ManySilencesAreMatchedInSlicesBeforeAnythingIsSent) {
  std::size_t tried = 0;
  DeliveryOptions options{config};
  options.whole_match = [&](std::string_view text, const std::string& pattern) {
    ++tried;
    return Result<bool>(pattern == ".*|7" && text != "A");
  };
  for (int i = 0; i < 300; ++i) {
    const Matcher matcher{"alertname", MatchKind::Regex, ".*|" + std::to_string(i)};
    state.silences[std::to_string(i)] = {{matcher}, wall(), wall() + 1h, "", ""};
    cluster.push_back({{{"alertname", i == 0 ? "A" : "B" + std::to_string(i)}}, {}, wall()});
  }
  dispatcher.emplace(options, "n1", state, now);
  dispatcher->of_cluster(cluster);
  std::string sent;
  for (int step = 0; step < 1500; ++step) {
    sent += during(10ms);
    ASSERT_LT(std::exchange(tried, 0), 300U * 300U / 2);
  }
  EXPECT_EQ(sent, "+A");
}

TEST_F(DispatcherTest, AnAlertThatOutlastsItsSilenceIsSentAgain) {
  cluster = {{{{"alertname", "A"}}, {}, wall()}};
  elect();
  ASSERT_EQ(during(10s), "+A");
  const Matcher matcher{"alertname", MatchKind::Equal, "A"};
  state.silences["short"] = {{matcher}, wall(), wall() + 10s, "", ""};
  state.silences["long"] = {{matcher}, wall() + 5s, wall() + 20s, "", ""};
  EXPECT_EQ(during(19s), "");
  EXPECT_EQ(during(20s), "+A");
}

// The release 0.1 stored only whether all receivers of an alert were notified.
TEST_F(DispatcherTest, AnAlertThatTheFirstReleaseHasNotifiedIsOnlyResolved) {
  cluster = {{{{"alertname", "NodeFailed"}}, {}, wall()}};
  AlertRecord stored = record_of(cluster.front());
  stored.notified_at = wall();
  ASSERT_TRUE(failover::apply(state, 1, Command{AlertFiring{fingerprint(stored.labels), stored}}));
  elect();
  node_reports("n2", {"A"});
  EXPECT_EQ(during(9s), "+A");
  elect();
  EXPECT_EQ(during(9s), "");
  dispatcher->of_cluster({});
  EXPECT_EQ(during(9s), "-NodeFailed");
  EXPECT_EQ(state.alerts.size(), 1U);
}

TEST_F(DispatcherTest, AnAlertThatResolvesAndRefiresDuringItsAnnouncementIsAnnouncedAgain) {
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
    dispatcher->step(state, wall(), now);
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

TEST_F(DispatcherTest, AnAlertThatMayBeInhibitedWaitsUpToTenSecondsForNodeReports) {
  config->inhibit_rules = {
      {{{"alertname", MatchKind::Equal, "Down"}}, {{"alertname", MatchKind::Equal, "Slow"}}, {}}};
  elect();
  node_reports("n1", {"Slow", "Other"});
  EXPECT_EQ(during(5s), "+Other");
  node_reports("n2", {"Down"});
  EXPECT_EQ(during(20s), "+Down");
  state.alerts.clear();
  elect();
  node_reports("n1", {"Slow"});
  EXPECT_EQ(during(9900ms), "");
  EXPECT_EQ(during(1s), "+Slow");
}

TEST_F(DispatcherTest, ThousandsOfAlertsAreRecordedInBatchesBeforeAnyIsSent) {
  constexpr std::ptrdiff_t kMany = 2500;
  for (int i = 0; i < kMany; ++i)
    cluster.push_back({{{"alertname", "A"}, {"i", std::to_string(i)}}, {}, wall()});
  const auto on_record = [&](bool accepted) {
    return std::count_if(state.alerts.begin(), state.alerts.end(), [&](const auto& one) {
      const std::vector<NotificationRecord>& records = one.second.notifications;
      return !records.empty() && (records[0].accepted_at != WallTime{}) == accepted;
    });
  };
  elect();
  std::set<std::ptrdiff_t> announced;
  std::string sent;
  for (int turn = 0; turn < 200 && sent.empty(); ++turn) {
    announced.insert(on_record(false));
    sent = during(10ms);
  }
  EXPECT_EQ(announced, (std::set<std::ptrdiff_t>{0, 1000, 2000, kMany}));
  EXPECT_EQ(std::ssize(sent), 2 * kMany);
  EXPECT_EQ(during(1s), "");
  EXPECT_EQ(on_record(true), kMany);
}

TEST_F(DispatcherTest, ANodeCanReportOnlyItsOwnAlerts) {
  elect();
  dispatcher->of_node("n1", {true, {{{{"alertname", "A"}, {"node", "n2"}}, {}}}});
  EXPECT_EQ(during(2s), "");
  node_reports("n2", {"A"});
  EXPECT_EQ(during(2s), "+A");
  dispatcher->of_node("n1", {false, {}, {state.alerts.begin()->first}});
  EXPECT_EQ(during(9s), "");
}

TEST_F(DispatcherTest, WithFullDisksNotificationsAreSentAndRecordedLater) {
  elect();
  full = true;
  node_reports("n2", {"A"});
  EXPECT_EQ(during(2s), "+A");
  EXPECT_TRUE(state.alerts.empty());
  full = false;
  EXPECT_EQ(during(9s), "");
  elect();
  node_reports("n2", {});
  EXPECT_EQ(during(9s), "-A");
  EXPECT_TRUE(state.alerts.empty());
}

TEST_F(DispatcherTest, AfterAPauseNothingIsSentUntilAQuorumHasAnswered) {
  elect();
  node_reports("n2", {"A"});
  while (state.alerts.empty() || state.alerts.begin()->second.notifications.empty())
    ASSERT_EQ(during(10ms), "");
  now += 5s;
  dispatcher->step(state, wall(), now);
  EXPECT_TRUE(dispatcher->take_deliveries().empty());
  EXPECT_EQ(during(1s), "+A");
}

TEST_F(DispatcherTest, SlowWritesDoNotLetADeposedCoordinatorNotify) {
  elect();
  write_takes = 2s;
  leads = false;
  node_reports("n2", {"A"});
  EXPECT_EQ(during(30s), "");
  leads = true;  // only the disks were slow
  EXPECT_EQ(during(200ms), "+A");
}

TEST_F(DispatcherTest, MastersThatAreAlwaysSlowNotifyEventually) {
  elect();
  write_takes = answer_takes = 1s;
  node_reports("n2", {"A"});
  EXPECT_EQ(during(8s), "");
  EXPECT_EQ(during(4s), "+A");
}

TEST(LeaderLeaseTest, AnAnswerThatIsReadAfterAStallNeverCounts) {
  LeaderLease lease;
  Instant now{100s};
  for (int answer = 1; answer <= LeaderLease::kLateAnswersMax; ++answer) {
    lease.on_asked(now);
    lease.on_answer(true, now += answer < LeaderLease::kLateAnswersMax ? 1s : 90s);
    EXPECT_FALSE(lease.holds(now));
  }
}

TEST_F(DispatcherTest, TheHeartbeatNeedsAnEvaluationAndAWriteEachTime) {
  config->heartbeat = {.channel = Channel::Heartbeat};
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

TEST_F(DispatcherTest, ForwardsEveryMinuteAndRepeatsAResolvedAlertFor15Minutes) {
  elect_with_alertmanager();
  node_reports("n2", {"A"});
  EXPECT_EQ(during(150s), "+A+A+A");
  node_reports("n2", {});
  EXPECT_EQ(during(20min).size(), 2U * 16);
  EXPECT_EQ(during(2min), "");
}

TEST_F(DispatcherTest, AnUndeliveredResolvedAlertIsForwardedAfterAConfigurationChange) {
  elect_with_alertmanager();
  node_reports("n2", {"A"});
  EXPECT_EQ(during(1s), "+A");
  answers = false;
  node_reports("n2", {});
  EXPECT_EQ(during(1s), "-A");
  ASSERT_TRUE(state.alerts.empty());
  dispatcher->configure(DeliveryOptions{std::make_shared<AlertingConfig>(*config)});
  EXPECT_EQ(during(1s), "-A");
}

TEST_F(DispatcherTest, ARenewedPostedAlertIsForwardedImmediately) {
  elect_with_alertmanager();
  const WallTime begun = wall();
  const auto posted_until = [&](std::chrono::seconds end) {
    const PostAlerts post{{{.labels = {{"alertname", "A"}},
                            .annotations = {},
                            .starts_at = begun,
                            .ends_at = begun + end}}};
    EXPECT_TRUE(failover::apply(state, state.index + 1,
                                Command{.body = post, .at = wall(), .version = kStateVersion}));
    return during(1s);
  };
  EXPECT_EQ(posted_until(10s), "+A");
  EXPECT_EQ(posted_until(20s), "+A");
  for (const auto echo : {20s, 10s}) EXPECT_EQ(posted_until(echo), "");
}

TEST_F(DispatcherTest, AMutedAlertIsForwardedOnlyWhenItIsNoLongerMutedOrWasForwardedBefore) {
  state.nodes["n2"].maintenance = Maintenance::Cordoned;
  elect_with_alertmanager();
  node_reports("n2", {"A"});
  EXPECT_EQ(during(90s), "");
  state.nodes["n2"].maintenance = Maintenance::None;
  EXPECT_EQ(during(1s), "+A");
  state.nodes["n2"].maintenance = Maintenance::Cordoned;
  EXPECT_EQ(during(1min), "+A") << "or the Alertmanager would resolve it";
}

TEST_F(DispatcherTest, APlannedElectionIsNotForwardedAfterTheMaintenance) {
  state.nodes["n2"].maintenance = Maintenance::Draining;
  cluster = {{{{"alertname", "CoordinatorChanged"}, {"from", "n2"}}, {}, wall()}};
  elect_with_alertmanager();
  EXPECT_EQ(during(10s), "");
  state.nodes["n2"].maintenance = Maintenance::None;
  EXPECT_EQ(during(10s), "");
}

}  // namespace
}  // namespace muster::alerting
