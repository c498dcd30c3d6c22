#include "alerting/config/yaml_alerts.h"

#include <format>
#include <string>

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

std::string with_receiver(const std::string& keys) {
  return "route: {receiver: a}\nreceivers: [{name: a, " + keys + "}]\n";
}

std::string error_in(const std::string& text) {
  const auto config = read_alerting_config(text, {});
  return config ? "" : config.error().text;
}

TEST(YamlAlerts, AcceptsMustacheTemplatesAndEmptyValues) {
  for (const char* keys :
       {"slack_configs: [{api_url: 'http://a', text: '{{#alerts}}{{labels.x}}{{/alerts}}', footer: "
        "''}]",
        "webhook_configs: [{url: 'http://a', http_config: , payload: {a: null, b: '{{title}}'}}]",
        "telegram_configs: [{bot_token: t, chat_id: 1, parse_mode: ''}]",
        "email_configs: [{to: 'a@b, C <c@b>', from: a@b, smarthost: 'b:25', tls_config: {ca_file: "
        "/c}}]"}) {
    EXPECT_EQ(error_in(with_receiver(keys)), "") << keys;
  }
}

TEST(YamlAlerts, AcceptsTheFormsThatAlertmanagerAccepts) {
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
    EXPECT_EQ(error_in(with_receiver(keys)), "") << keys;
  }
  for (const char* text : {"templates: []", "global: {http_config: {}}", "mute_time_intervals: []",
                           "global: {resolve_timeout: 1y}", "rules: []\n---\ntemplate_files:\n"}) {
    EXPECT_EQ(error_in(text), "") << text;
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

TEST(YamlAlerts, InvalidConfigurationsAreRefusedWithTheReason) {
  std::string sections;
  for (int i = 0; i < 500; ++i) sections += "{{#node}}";
  const std::pair<std::string, const char*> cases[] = {
      {"route: {receiver: nobody}", R"(1:19: route.receiver: no receiver is called "nobody")"},
      {"rules: [{alert: A, series: memory_usd, above: 1}]",
       "1:28: rules[0].series: no series is called"},
      {"rules: [{alert: A, series: filesystem_used, above: 1%}]",
       "there is one series for each device"},
      {"rules: [{alert: A, series: memory_used, above: 90}]", "write 90%"},
      {"rules: [{alert: A, series: load1, above: 1, clear: 2}]",
       "would resolve as soon as it fires"},
      {"rules: [{alert: A, series: load1, over: 5m, above: 1}]", "needs take"},
      {"rules: [{alert: A, expr: up == 0}]", "PromQL is not supported"},
      {"rules: [{alert: A, metric: 'rate(x[5m])', above: 1}]", "no PromQL beyond that"},
      {"rules: [{alert: NodeFailed, series: load1, above: 1}]",
       "the cluster itself has an alert of this name"},
      {"rules: [{alert: A, series: load1, above: 1, annotations: {s: '{{devise}}'}}]",
       R"(there is no name "devise")"},
      {"rules: [{alert: A, series: load1, above: 1, annotations: {s: '{{ $value }}'}}]",
       "is of Go's templates"},
      {R"(rules: [{alert: A, series: load1, above: 1, nodes: ['a=~"("']}])",
       "is no regular expression"},
      {"time_intervals: [{name: a, time_intervals: [{location: Mars/Olympus}]}]",
       "no time zone is called"},
      {"time_intervals: [{name: a, time_intervals: [{location: /etc/passwd}]}]",
       "no time zone is called"},
      {"time_intervals: [{name: a, time_intervals: [{times: [{start_time: '22:00', end_time: "
       "'06:00'}]}]}]",
       "over midnight write two"},
      {"alertmanagers: ['<secret>']", "the placeholder for a hidden secret"},
      {R"({"route": {"receiver": "\ud83d\ude42"}})", "write the character itself"},
      {with_receiver("email_configs: [{to: a@b.test, from: a@b.test, smarthost: 'b:25', headers: "
                     "{BCC: c@b.test}}]"),
       "every recipient would see"},
      {"templates: a.tmpl", "1:12: templates: expected a list of paths"},
      {with_receiver("wechat_configs: [{}]"), "muster has no such receiver"},
      {"{route: {receiver: a, matchers: [a=b]}, receivers: [{name: a}]}",
       "the top route takes every alert"},
      {with_receiver(
           "webhook_configs: [{url: 'http://a', payload: '{{^text}}{{txet}}{{/text}}{{titel}}'}]"),
       R"(there is no name "t)"},
      {with_receiver("webhook_configs: [{url: 'http://a', payload: "
                     "'{{#alerts}}{{#alerts}}{{/alerts}}{{/alerts}}'}]"),
       "stands within itself"},
      {"rules: [{alert: A, series: load1, above: 1, annotations: {s: '" + sections + "'}}]",
       "at most"},
      {"# " + std::string(140'000, 'x'), "at most 131072 bytes"},
      {"", "the configuration is empty"},
  };
  for (const auto& [text, reason] : cases) {
    const std::string error = error_in(text);
    EXPECT_NE(error.find(reason), std::string::npos) << reason << " is not in: " << error;
  }
}

TEST(YamlAlerts, AliasesAreBounded) {
  std::string doubling = "a0: &a0 [x, x]\n";
  for (int i = 1; i < 30; ++i) {
    const std::string own = "a" + std::to_string(i);
    const std::string before = "*a" + std::to_string(i - 1);
    doubling += std::format("{0}: &{0} [{1}, {1}]\n", own, before);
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
