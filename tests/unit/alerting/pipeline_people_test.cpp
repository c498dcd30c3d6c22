// Tests when a pager, mail or chat is notified, as opposed to a webhook.
#include "pipeline_fixture.h"

namespace muster::alerting {
namespace {

struct PeopleTest : PipelineTest {
  void use(Channel channel) {
    Integration& to = config.receivers.at(0).integrations.at(0);
    to.channel = channel;
    to.is_pager = channel == Channel::PagerDuty;
    begin_anew();
  }
  [[nodiscard]] Alert alert(const std::string& name, const std::string& node = "n1") const {
    return {{{"alertname", name}, {"node", node}}, {{kIncident, "one"}}, wall()};
  }
};

TEST_F(PeopleTest, APersonHearsOfAProblemAfter15SecondsAndNeverOfABlip) {
  for (const Channel channel : {Channel::PagerDuty, Channel::Email, Channel::Slack}) {
    use(channel);
    active({alert("NodeFailed")});
    EXPECT_TRUE(quiet_for(seconds(14)));
    active({});
    EXPECT_TRUE(quiet_for(minutes(1)));
    active({alert("NodeFailed")});
    EXPECT_TRUE(quiet_for(seconds(15)));
    EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
  }
}

TEST_F(PeopleTest, AWebhookAGroupWaitAndARuleWithItsOwnDelayDoNotWait) {
  active({alert("NodeFailed")});
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
  use(Channel::PagerDuty);
  active({alert("WorkloadDown")});
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
  config.route.waits_by_default = false;
  use(Channel::PagerDuty);
  active({alert("NodeFailed")});
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(PeopleTest, AStartInTheFutureDelaysNothing) {
  use(Channel::Email);
  Alert ahead = alert("NodeFailed");
  ahead.starts_at += hours(1);
  active({ahead});
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(PeopleTest, AnIncidentDoesNotCloseWhileANewAlertOfItIsWaiting) {
  use(Channel::PagerDuty);
  active({alert("NodeFailed", "n1")});
  answer(next(seconds(16)).id, 202);
  active({alert("NodeFailed", "n2")});
  EXPECT_EQ(told(next(seconds(6))), (Told{"+n2", "-n1"}));
}

TEST_F(PeopleTest, AnElectionReachesAPersonOnlyByARouteThatNamesIt) {
  use(Channel::Email);
  active({alert("CoordinatorChanged")});
  EXPECT_TRUE(quiet_for(minutes(5)));
  config.route.key = R"({}/{alertname="CoordinatorChanged"})";
  use(Channel::Email);
  active({alert("CoordinatorChanged")});
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(PeopleTest, MailReportsAnIncidentAndItsEndAndInBetweenOnlyWhatIsWorse) {
  use(Channel::Email);
  const Alert node = alert("NodeFailed", "n1");
  const Alert master = alert("MasterRedundancyLost", "n2");
  const Alert down = alert("WorkloadDown", "n3");
  active({node});
  answer(next(seconds(16)).id, 200);
  active({node, master});
  EXPECT_TRUE(quiet_for(minutes(1)));
  active({node, master, down});
  const Deliver worse = next(seconds(6));
  EXPECT_EQ(told(worse), (Told{"+n1", "+n2", "+n3"}));
  answer(worse.id, 200);
  active({down});
  EXPECT_TRUE(quiet_for(minutes(1)));
  active({});
  EXPECT_EQ(told(next(seconds(6))), (Told{"-n1", "-n2", "-n3"}));
}

TEST_F(PeopleTest, AWebhookGetsANewAlertOfAnIncidentWithoutTheGroupInterval) {
  const Alert election = alert("CoordinatorChanged", "n1");
  active({election});
  const Deliver first = next(seconds(1));
  answer(first.id, 200);
  active({election, alert("NodeFailed", "n2")});
  const Deliver second = next(config.route.group_wait);
  EXPECT_EQ(told(second), (Told{"+n1", "+n2"}));
  EXPECT_EQ(second.notification.group_key, first.notification.group_key);
}

TEST_F(PeopleTest, AnAlertThatMailLeavesOutStillEscalates) {
  config.receivers.push_back(webhook_called("boss"));
  config.route.escalate = {{minutes(10), 1}};
  use(Channel::Email);
  active({alert("NodeFailed", "n1")});
  answer(next(seconds(16)).id, 200);
  active({alert("WorkloadGivenUp", "n2")});
  const Deliver escalation = next(minutes(11));
  EXPECT_EQ(escalation.notification.receiver, "boss");
  EXPECT_EQ(told(escalation), Told{"+n2"});
}

TEST_F(PeopleTest, MailNamesEveryDeadNodeAndReportsThatTheWorkloadsServeWithoutIt) {
  use(Channel::Email);
  const Alert first = alert("NodeFailed", "n1");
  active({first});
  answer(next(seconds(16)).id, 200);
  const Alert second = alert("NodeFailed", "n2");
  active({first, second});
  answer(next(seconds(16)).id, 200);
  active({first, second, alert("WorkloadDown", "n3")});
  answer(next(seconds(6)).id, 200);
  active({first, second});
  EXPECT_EQ(told(next(seconds(6))), (Told{"+n1", "+n2", "-n3"}));
}

TEST_F(PeopleTest, ACheckFollowsItsOwnIncidentOnlyIfWorkloadsAreBehindIt) {
  const auto group_of_check = [&](Labels annotations) {
    begin_anew();
    annotations.set(kIncident, "check door");
    active({{{{"alertname", "CheckFailed"}, {"check", "door"}}, std::move(annotations), wall()}});
    return next(seconds(1)).notification.group_labels;
  };
  EXPECT_EQ(group_of_check({}), (Labels{{"alertname", "CheckFailed"}}));
  EXPECT_EQ(group_of_check({{"workloads", "app"}}), (Labels{{kIncident, "check door"}}));
}

}  // namespace
}  // namespace muster::alerting
