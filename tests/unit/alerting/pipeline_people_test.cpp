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

}  // namespace
}  // namespace muster::alerting
