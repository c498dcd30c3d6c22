#include "alerting/config/yaml_alerts.h"

#include <string>

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

std::string with_receiver(const std::string& keys) {
  return "route: {receiver: a}\nreceivers: [{name: a, " + keys + "}]\n";
}

std::string new_feature_in(const std::string& text) {
  const auto config = read_alerting_config(text, {});
  EXPECT_TRUE(config) << text << config.error().text;
  return config ? (*config)->first_new_feature : "";
}

std::string error_in(const std::string& text) {
  const auto config = read_alerting_config(text, {});
  return config ? "" : config.error().text;
}

TEST(YamlAlerts, FeaturesThatStateVersion10ReadsAreNotMarkedAsNew) {
  for (const char* keys :
       {"slack_configs: [{api_url: 'http://a', text: '{{#alerts}}{{labels.x}}{{/alerts}}', footer: "
        "''}]",
        "webhook_configs: [{url: 'http://a', http_config: , payload: {a: null, b: '{{title}}'}}]",
        "telegram_configs: [{bot_token: t, chat_id: 1, parse_mode: ''}]",
        "email_configs: [{to: 'a@b, C <c@b>', from: a@b, smarthost: 'b:25', tls_config: {ca_file: "
        "/c}}]"}) {
    EXPECT_EQ(new_feature_in(with_receiver(keys)), "") << keys;
  }
}

TEST(YamlAlerts, FeaturesThatStateVersion10RefusesAreMarkedAsNew) {
  for (const char* keys :
       {"slack_configs: [{api_url: 'http://a', text: '{{ .Status }}'}]",
        "slack_configs: [{api_url: 'http://a', text: }]",
        "slack_configs: [{api_url: 'http://a b'}]",
        "slack_configs: [{api_url: 'http://a', fields: []}]",
        "slack_configs: [{api_url: 'http://a', send_resolved: yes}]",
        "slack_configs: [&x {api_url: 'http://a'}, *x]",
        "webhook_configs: [{url: 'http://a', timeout: 0s}]",
        "webhook_configs: [{url: 'http://a', headers: {A: \"b\\n\"}}]",
        "webhook_configs: [{url: 'http://a', http_config: {proxy_url: null}}]",
        "webhook_configs: [{url: 'http://a', http_config: {authorization: {}}}]",
        "webhook_configs: [{url: 'http://a', http_config: {tls_config: {server_name: a}}}]",
        "pagerduty_configs: [{service_key_file: /k}]", "discord_configs: []",
        "email_configs: [{to: 'a@b,', from: a@b, smarthost: 'b:25'}]",
        "email_configs: [{to: a@b, from: a@b, smarthost: 'b:25', auth_password: ''}]",
        "email_configs: [{to: a@b, from: a@b, smarthost: 'b:25', auth_username: u}]",
        "email_configs: [{to: a@b, from: a@b, smarthost: 'b:25', headers: {To: c@b}}]"}) {
    EXPECT_NE(new_feature_in(with_receiver(keys)), "") << keys;
  }
  for (const char* text : {"templates: []", "global: {http_config: {}}", "mute_time_intervals: []",
                           "global: {resolve_timeout: 1y}", "rules: []\n---\ntemplate_files:\n"}) {
    EXPECT_NE(new_feature_in(text), "") << text;
  }
}

TEST(YamlAlerts, APasswordIsNeverSentUnencrypted) {
  const auto config = read_alerting_config(
      with_receiver("email_configs: [{to: a@b, from: a@b, smarthost: 'b:25', require_tls: false, "
                    "auth_username: u, auth_password: p}]"),
      {.wants_advice = true});
  ASSERT_TRUE(config);
  EXPECT_TRUE((*config)->receivers.at(0).integrations.at(0).require_tls);
  EXPECT_EQ((*config)->advice.size(), 1U);
}

TEST(YamlAlerts, ExplicitKeysOverrideMergedKeysAndEarlierMergesOverrideLaterOnes) {
  const auto config = read_alerting_config(
      with_receiver("webhook_configs: [&a {url: 'http://a'}, &b {url: 'http://b', max_alerts: 2}, "
                    "{<<: [*a, *b]}, {url: 'http://c', <<: *b}]"),
      {});
  ASSERT_TRUE(config);
  const auto& all = (*config)->receivers.at(0).integrations;
  EXPECT_EQ(all.at(2).url.text, "http://a");
  EXPECT_EQ(all.at(2).max_alerts, 2U);
  EXPECT_EQ(all.at(3).url.text, "http://c");
  EXPECT_EQ((*config)->shown.find("http://"), std::string::npos);
}

TEST(YamlAlerts, AliasesAreBounded) {
  std::string doubling = "a0: &a0 [x, x]\n";
  for (int i = 1; i < 30; ++i) {
    const std::string own = "a" + std::to_string(i);
    const std::string before = "*a" + std::to_string(i - 1);
    doubling += own + ": &" + own + " [" + before + ", " + before + "]\n";
  }
  EXPECT_NE(error_in(doubling).find("more than 65536 values"), std::string::npos);
  EXPECT_NE(error_in("a: &a [*a]").find("a complete value"), std::string::npos);
  EXPECT_NE(error_in("a: {<<: 1}").find("takes mappings"), std::string::npos);
  const std::string large = "a: &a " + std::string(100'000, 'x');
  EXPECT_NE(error_in(large + "\nb: *a").find("aliases written out"), std::string::npos);
  EXPECT_NE(error_in(large + "\nb: [*a, *a, *a]").find("aliases repeat"), std::string::npos);
}

}  // namespace
}  // namespace muster::alerting
