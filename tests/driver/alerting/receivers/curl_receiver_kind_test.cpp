// Tests the table of receiver kinds, and the defaults and retry rules of the kinds. No request is
// sent.
#include "alerting/receivers/curl_receiver_kind.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "alerting/config/yaml_alerts.h"
#include "alerting/receivers/curl_answers.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

DeliveryOutcome outcome_of_response(const Integration& to, int status, std::string body = "") {
  HttpOutcome response;
  response.status = status;
  response.body = std::move(body);
  return delivery_outcome(response, to);
}

TEST(ReceiverKinds, EachListedKindHasKeysAndAMessage) {
  EXPECT_FALSE(receiver_channels().empty());
  for (const Channel channel : receiver_channels()) {
    const ReceiverKind& kind = receiver_kind(channel);
    EXPECT_TRUE(kind.read != nullptr) << kind.name;
    EXPECT_EQ(kind.compose == nullptr, channel == Channel::Email) << kind.name;
  }
}

TEST(ReceiverKinds, IntegrationsStartWithTheDefaultsOfTheirKind) {
  const auto config = read_alerting_config(R"(
global: {opsgenie_api_key: key, slack_api_url: 'http://127.0.0.1/slack'}
route: {receiver: a}
receivers: [{name: a, opsgenie_configs: [{}], pagerduty_configs: [{routing_key: r}], slack_configs: [{}]}]
)",
                                           {});
  ASSERT_TRUE(config) << config.error().text;
  const std::vector<Integration>& all = (*config)->receivers.at(0).integrations;
  ASSERT_EQ(all.size(), 3U);
  EXPECT_EQ(all[0].name, "a/slack[0]");
  EXPECT_EQ(all[0].url.text, "http://127.0.0.1/slack");
  EXPECT_FALSE(all[0].send_resolved);
  EXPECT_FALSE(all[0].is_pager);
  EXPECT_TRUE(all[1].is_pager);
  EXPECT_TRUE(all[2].is_pager);
  EXPECT_EQ(all[2].key.text, "key");
}

TEST(ReceiverKinds, ARetryRuleAppliesOnlyToItsKind) {
  const Integration webhook{.url = {"http://127.0.0.1/"}};
  Integration to = webhook;

  to.channel = Channel::Pushover;
  EXPECT_EQ(outcome_of_response(to, 500).retry_after, 5s);
  EXPECT_EQ(outcome_of_response(to, 429).retry_after, 900s);
  EXPECT_FALSE(outcome_of_response(to, 400).retry_after);
  EXPECT_FALSE(outcome_of_response(webhook, 500).retry_after);

  to.channel = Channel::Telegram;
  const std::string delay = R"({"parameters": {"retry_after": 7}})";
  EXPECT_EQ(outcome_of_response(to, 429, delay).retry_after, 7s);
  EXPECT_FALSE(outcome_of_response(webhook, 429, delay).retry_after);

  to.channel = Channel::Slack;
  const std::string refusal = R"({"ok": false, "error": "ratelimited"})";
  EXPECT_EQ(outcome_of_response(to, 200, refusal).status, 503);
  EXPECT_EQ(outcome_of_response(webhook, 200, refusal).status, 200);

  to.channel = Channel::PagerDuty;
  EXPECT_EQ(outcome_of_response(to, 403).status, 403);
  to.texts["service_key"] = "true";
  EXPECT_EQ(outcome_of_response(to, 403).status, 429);
}

}  // namespace
}  // namespace muster::alerting
