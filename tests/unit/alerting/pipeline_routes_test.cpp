// Tests escalation, acknowledgements, time intervals and route changes in Pipeline.
#include "pipeline_fixture.h"

namespace muster::alerting {
namespace {

struct Escalating : PipelineTest {
  Escalating() : PipelineTest({"ops", "boss"}) {
    config.route.receivers = {0};
    config.route.escalate = {{minutes(15), 1}};
    begin_anew();
  }
  // Fires an alert and delivers it to ops. Returns the time of the delivery.
  Instant notify_ops() {
    active({node_failed("n1")});
    answer(next().id, 200);
    return now;
  }
  void acknowledge(Duration time) {
    Alert alert = node_failed("n1");
    alert.acknowledged_until = wall() + std::chrono::floor<milliseconds>(time);
    active({alert});
  }
};

TEST_F(Escalating, NotifiesTheNextReceiverAfterTheDelayAndOnResolution) {
  const Instant first = notify_ops();
  const Deliver up = next();
  EXPECT_EQ(now, first + minutes(15));
  EXPECT_EQ(up.to->receiver, "boss");
  answer(up.id, 200);
  active({});
  EXPECT_NE(next().to->receiver, next().to->receiver);
}

TEST_F(Escalating, AnAlertThatResolvesInTimeIsNotEscalated) {
  notify_ops();
  ASSERT_TRUE(quiet_for(minutes(14)));
  active({});
  const Deliver over = next();
  EXPECT_EQ(over.to->receiver, "ops");
  answer(over.id, 200);
  EXPECT_TRUE(quiet_for(hours(5)));
  EXPECT_EQ(pipeline->tracked(), 0U);
}

TEST_F(Escalating, EscalatesEvenIfTheFirstReceiverIsDown) {
  active({node_failed("n1")});
  Deliver one = next();
  const Instant first = now;
  while (one.to->receiver == "ops" && now < first + hours(1)) {
    answer(one.id, 500);
    one = next();
  }
  EXPECT_EQ(std::chrono::floor<seconds>(now - first), minutes(15));
}

TEST_F(Escalating, AnAcknowledgementDelaysEscalationAndRemindersUntilItExpires) {
  const Instant first = notify_ops();
  acknowledge(hours(6));
  const Deliver one = next(hours(7));
  EXPECT_NE(one.to->receiver, next().to->receiver);
  EXPECT_EQ(now, first + hours(6));
}

TEST_F(Escalating, AnAcknowledgementDelaysRetriesOfAStepButNotTheResolvedNotification) {
  notify_ops();
  answer(next().id, 503);
  acknowledge(hours(1));
  ASSERT_TRUE(quiet_for(minutes(59)));
  const Deliver again = next(minutes(2));
  EXPECT_EQ(again.to->receiver, "boss");
  answer(again.id, 0);
  acknowledge(hours(1));
  active({});
  EXPECT_NE(next(seconds(2)).to->receiver, next(seconds(2)).to->receiver);
}

TEST_F(Escalating, ACorrectedReceiverIsNotPagedForAnAcknowledgedAlert) {
  notify_ops();
  answer(next().id, 404);
  acknowledge(hours(1));
  config.receivers[1].integrations[0].url = {"http://right/"};
  configure();
  EXPECT_TRUE(quiet_for(minutes(59)));
}

TEST_F(Escalating, ChangingTheDelayOfAStepDoesNotPageAgain) {
  notify_ops();
  answer(next().id, 200);
  config.route.escalate = {{minutes(5), 1}};
  configure();
  EXPECT_TRUE(quiet_for(hours(3)));
}

TEST_F(Escalating, APagerIncidentIsResolvedByTheLastPathWithAFiringAlert) {
  config.receivers[0].integrations[0].is_pager = true;
  config.route.groups_by_default = false;
  config.route.escalate = {{minutes(15), 0}};
  begin_anew();
  notify_ops();
  answer(next().id, 200);  // the escalation step
  active({node_failed("n1"), node_failed("n2")});
  answer(next().id, 200);
  active({node_failed("n2")});
  const Deliver rest = next();
  EXPECT_EQ(told(rest), (Told{"+n2", "-n1"}));
  answer(rest.id, 200);
  ASSERT_TRUE(quiet_for(minutes(10)));
  EXPECT_EQ(pipeline->tracked(), 1U);
  active({});
  EXPECT_EQ(told(next()), Told{"-n2"});
}

TEST_F(Escalating, ANewRouteToTheSamePagerKeepsTheIncidentAndTheEscalationTime) {
  config.receivers[0].integrations[0].is_pager = true;
  config.route.groups_by_default = false;
  begin_anew();
  active({node_failed("n1"), node_failed("n2")});
  const Deliver opened = next();
  const Instant first = now;
  answer(opened.id, 200);
  ASSERT_TRUE(quiet_for(minutes(10)));
  Route other = config.route;
  other.key = "{}/n1";
  other.matchers = {{"node", MatchKind::Equal, "n1"}};
  config.route.routes.push_back(other);
  configure();
  const Deliver again = next();
  EXPECT_EQ(again.notification.group_key, opened.notification.group_key);
  answer(again.id, 200);
  active({node_failed("n1")});
  const Deliver rest = next();
  EXPECT_EQ(told(rest), (Told{"+n1", "-n2"})) << "the incident goes on";
  answer(rest.id, 200);
  const Deliver up = next();
  EXPECT_EQ(up.to->receiver, "boss");
  EXPECT_EQ(now, first + minutes(15));
  answer(up.id, 200);
  active({});
  ASSERT_FALSE(quiet_for(minutes(1)));
  for (const Deliver& one : sent) {
    if (one.to->receiver != "ops") continue;
    EXPECT_EQ(one.notification.group_key, opened.notification.group_key);
  }
}

TEST_F(Escalating, AnAcknowledgedAlertStillGetsAResolvedNotification) {
  notify_ops();
  acknowledge(hours(6));
  ASSERT_TRUE(quiet_for(hours(1)));
  active({});
  EXPECT_EQ(told(next(seconds(1))), Told{"-n1"});
}

TEST_F(Escalating, AFailoverNeitherLosesNorRepeatsAnEscalation) {
  const Instant first = notify_ops();
  ASSERT_TRUE(quiet_for(minutes(10)));
  fail_over();
  const Deliver up = next();
  EXPECT_EQ(now, first + minutes(15));
  answer(up.id, 200);
  fail_over();
  EXPECT_TRUE(quiet_for(hours(3)));
}

TEST_F(PipelineTest, ARouteDelaysNotificationsOutsideItsTimeInterval) {
  // kWall is 22:13:20 UTC.
  config.time_intervals["office"] = {{.minutes = {{9 * 60, 17 * 60 - 1}}}};
  config.route.active_during = {"office"};
  config.route.repeat_interval = hours(100);
  begin_anew();
  active({node_failed("n1")});
  answer(next(hours(24)).id, 200);
  EXPECT_EQ(rfc3339(wall()), "2023-11-15T09:00:00.000Z");
  ASSERT_TRUE(quiet_for(hours(8)));
  active({});
  EXPECT_EQ(told(next(hours(24))), Told{"-n1"});
  EXPECT_EQ(rfc3339(wall()), "2023-11-16T09:00:00.000Z");
}

TEST_F(PipelineTest, RetryAfterPausesAllGroupsOfAnIntegration) {
  config.route.group_by = {"node"};
  begin_anew();
  active({node_failed("n1")});
  answer(next().id, 429, seconds(60));
  active({node_failed("n1"), node_failed("n2")});
  EXPECT_TRUE(quiet_for(seconds(59)));
  const Deliver first = next(seconds(1));
  EXPECT_TRUE(quiet_for(seconds(1))) << "one at a time";
  answer(first.id, 200);
  EXPECT_NE(told(first), told(next(seconds(1))));
}

struct Cameras : PipelineTest {
  Cameras() {
    config.route.group_by = {"node"};
    begin_anew();
    for (int i = 0; i < 30; ++i) add("c" + std::to_string(i), "warning");
  }
  void add(const std::string& name, const char* severity) {
    alerts.push_back({{{"alertname", "Down"}, {"node", name}, {"severity", severity}}, {}, kWall});
  }
  std::vector<Alert> alerts;
};

TEST_F(Cameras, AReceiverThatTakesOneASecondGetsThemAllWithinAMinute) {
  active(alerts);
  Instant free_at{};
  for (int accepted = 0; accepted < 30 && now < begin + minutes(1);) {
    const Deliver deliver = next(seconds(10));
    const bool takes = now >= free_at;
    if (takes) free_at = now + seconds(1);
    accepted += takes;
    answer(deliver.id, takes ? 200 : 429);
  }
  EXPECT_LT(now, begin + minutes(1));
  EXPECT_TRUE(quiet_for(hours(1)));
}

TEST_F(Cameras, TheMostSevereGoesFirst) {
  config.receivers[0].integrations[0].channel = Channel::Telegram;  // a person is told later
  config.route.waits_by_default = true;
  begin_anew();
  active(alerts);
  for (int i = 0; i < options.deliveries_max; ++i) answer(next().id, 429, minutes(1));
  add("db", "critical");
  alerts.back().starts_at = wall();
  active(alerts);
  EXPECT_EQ(told(next(minutes(1))), Told{"+db"});
}

TEST_F(Cameras, TwoSevereMessagesThatHangDoNotTakeEveryTurn) {
  for (const char* name : {"db", "dc"}) add(name, "critical");
  active(alerts);
  int accepted = 0;
  while (accepted < 30 && now < begin + hours(1)) {
    const Deliver deliver = next(minutes(1));
    const bool hangs = told(deliver).at(0).starts_with("+d");
    now += hangs ? minutes(1) : minutes(0);
    accepted += !hangs;
    answer(deliver.id, hangs ? 0 : 200);
  }
  EXPECT_EQ(accepted, 30);
}

TEST_F(Cameras, AMessageThatAlwaysFailsHoldsUpNoOther) {
  add("db", "critical");
  active(alerts);
  for (int accepted = 0; accepted < 30 && now < begin + minutes(1);) {
    const Deliver deliver = next(seconds(1));
    const bool is_bad = told(deliver) == Told{"+db"};
    accepted += !is_bad;
    answer(deliver.id, is_bad ? 0 : 200);
  }
  EXPECT_LE(now, begin + seconds(1));
}

struct Rerouted : PipelineTest {
  // ops was notified of n1 and n2. Then n1 is rerouted to boss, which is notified too.
  Rerouted() : PipelineTest({"ops", "boss"}) {
    config.route.receivers = {0};
    begin_anew();
    active({node_failed("n1"), node_failed("n2")});
    answer(next().id, 200);
    Route other = config.route;
    other.receivers = {1};
    other.key = "{}/n1";
    other.matchers = {{"node", MatchKind::Equal, "n1"}};
    config.route.routes.push_back(other);
    configure();
    answer(next().id, 200);
  }
  std::multiset<std::string> received_within(Duration time) {
    std::multiset<std::string> received;
    const Instant end = now + time;
    do {
      for (const Deliver& one : std::exchange(sent, {})) {
        for (const std::string& what : told(one)) received.insert(one.to->receiver + what);
        answer(one.id, 200);
      }
    } while (advance(end - now));
    return received;
  }
  using Received = std::multiset<std::string>;
};

TEST_F(Rerouted, EveryNotifiedReceiverGetsTheResolvedNotification) {
  active({node_failed("n2")});
  EXPECT_EQ(received_within(minutes(1)), (Received{"ops-n1", "ops+n2", "boss-n1"}));
  active({});
  EXPECT_EQ(received_within(minutes(1)), Received{"ops-n2"});
  EXPECT_EQ(pipeline->tracked(), 0U);
}

TEST_F(Rerouted, TheOldReceiverGetsNoRemindersAndNoNewFiringNotification) {
  active({node_failed("n1")});
  received_within(minutes(1));
  EXPECT_EQ(received_within(hours(5)), Received{"boss+n1"});
  active({});
  active({node_failed("n1")});  // fires again before the resolved notification
  active({});
  EXPECT_EQ(received_within(minutes(1)), (Received{"ops-n1", "boss-n1"}));
  active({node_failed("n1")});
  EXPECT_EQ(received_within(minutes(1)), Received{"boss+n1"});
}

TEST_F(Rerouted, ARestoredRouteKeepsItsState) {
  config.route.routes.clear();
  configure();
  EXPECT_EQ(received_within(minutes(1)), Received{});
  EXPECT_EQ(received_within(hours(5)), (Received{"ops+n1", "ops+n2"}));
}

}  // namespace
}  // namespace muster::alerting
