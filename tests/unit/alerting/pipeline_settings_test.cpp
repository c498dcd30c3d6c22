// Tests what Pipeline sends when receivers or intervals change while alerts are firing.
#include "pipeline_fixture.h"

namespace muster::alerting {
namespace {

using PipelineSettings = PipelineTest;

TEST_F(PipelineSettings, OnlyANewReceiverIsNotifiedOfAlertsThatAlreadyFire) {
  active({node_failed("n1")});
  answer(next().id, 200);
  config = *webhooks_to({"dev", "ops"});
  configure();
  const Deliver fresh = next(seconds(1));
  EXPECT_EQ(fresh.to->receiver, "dev");
  EXPECT_EQ(told(fresh), Told{"+n1"});
  answer(fresh.id, 200);
  EXPECT_TRUE(quiet_for(hours(3)));
  active({});
  EXPECT_EQ(told(next()), Told{"-n1"});
  EXPECT_EQ(told(next()), Told{"-n1"}) << "both hear of the end";
}

TEST_F(PipelineSettings, ARemovedReceiverGetsNothingAndBlocksNothing) {
  active({node_failed("n1")});
  const Deliver unanswered = next();
  config = *webhooks_to({"dev"});
  configure();
  const Deliver other = next();
  EXPECT_EQ(other.to->receiver, "dev");
  answer(unanswered.id, 500);
  answer(other.id, 200);
  active({});
  const Deliver over = next();
  EXPECT_EQ(over.to->receiver, "dev");
  answer(over.id, 200);
  EXPECT_EQ(pipeline->tracked(), 0U);
  EXPECT_TRUE(quiet_for(hours(5)));
}

TEST_F(PipelineSettings, ADeliveryInFlightStillCountsForItsReceiver) {
  active({node_failed("n1")});
  const Deliver sent_before = next();
  config = *webhooks_to({"dev", "ops"});
  config.receivers.back().integrations[0].url = {"http://moved/"};
  configure();
  answer(sent_before.id, 200);
  EXPECT_NE(accepted_at("n1"), WallTime{});
  answer(next().id, 200);
  active({node_failed("n1"), node_failed("n2")});
  EXPECT_EQ(next().to->url.text, "http://moved/");
  EXPECT_EQ(next().to->receiver, "dev");
}

struct Corrected : PipelineTest {
  Corrected() { active({node_failed("n1")}); }
  void correct(const std::string& url = "http://right/") {
    config.receivers[0].integrations[0].url = {url};
    configure();
  }
};

TEST_F(Corrected, ARejectedNotificationIsResentOnceWithTheSameKey) {
  for (int i = 0; i < 5; ++i) answer(next().id, 404);
  const Deliver refused = next();
  answer(refused.id, 404);
  config.route.repeat_interval = hours(3);
  configure();
  ASSERT_TRUE(quiet_for(minutes(1))) << "its own settings are the same";
  correct();
  const Deliver again = next(seconds(1));
  EXPECT_EQ(again.notification.idempotency_key, refused.notification.idempotency_key);
  answer(again.id, 200);
  correct("http://third/");
  EXPECT_TRUE(quiet_for(hours(2)));
}

TEST_F(Corrected, TheNextCoordinatorAlsoResendsARejectedNotification) {
  answer(next().id, 404);
  fail_over();
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(Corrected, ALateRefusalOfTheOldUrlDoesNotCount) {
  const Deliver under_way = next();
  correct();
  answer(under_way.id, 404);
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(Corrected, ARejectedNotificationDoesNotWaitForTheGroupInterval) {
  answer(next().id, 404);
  correct();
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(Corrected, RetryAfterIsClearedEvenIfNothingIsPending) {
  config.receivers[0].integrations[0].send_resolved = false;
  configure();
  answer(next().id, 429, minutes(10));
  active({});
  ASSERT_EQ(pipeline->tracked(), 0U);
  correct();
  active({node_failed("n2")});
  EXPECT_EQ(told(next(seconds(1))), Told{"+n2"});
}

TEST_F(Corrected, RetryAfterOfTheOldUrlIsCleared) {
  answer(next().id, 429, minutes(10));
  correct();
  EXPECT_EQ(told(next(seconds(1))), Told{"+n1"});
}

TEST_F(PipelineSettings, NewIntervalsCountFromTheLastNotification) {
  active({node_failed("n1")});
  answer(next().id, 200);
  const Instant at = now;
  ASSERT_TRUE(quiet_for(minutes(1)));
  config.route.repeat_interval = minutes(2);
  configure();
  answer(next().id, 200);
  EXPECT_EQ(now, at + minutes(2));
  active({});
  config.route.group_interval = seconds(10);
  configure();
  EXPECT_EQ(told(next()), Told{"-n1"});
  EXPECT_EQ(now, at + minutes(2) + seconds(10));
}

}  // namespace
}  // namespace muster::alerting
