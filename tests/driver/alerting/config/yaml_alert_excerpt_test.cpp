#include "alerting/config/yaml_alert_excerpt.h"

#include <gtest/gtest.h>

#include "alerting/config/yaml_alerts.h"
#include "alerting/re2_whole_match.h"
#include "alerting/routing.h"

namespace muster::alerting {
namespace {

constexpr const char* kWholeConfig = R"(
global:
  smtp_smarthost: mail.example.org:587
  smtp_from: muster@example.org
  smtp_auth_username: muster
  smtp_auth_password: mail-password
  slack_api_url: https://slack.example.org/unneeded
  opsgenie_api_key: unneeded
  http_config: {bearer_token: unneeded}
templates: [a.tmpl]
route:
  receiver: fallback
  escalate: [{after: 90m, receiver: mail}]
  routes:
    - {matchers: [team=unneeded], receiver: other, mute_time_intervals: [unneeded]}
    - matchers: [severity=critical]
      receiver: other
      group_wait: 2s
      routes:
        - {match_re: {node: n.*}, receiver: pager, continue: yes, mute_time_intervals: [night]}
        - {receiver: chat, escalate: []}
receivers:
  - {name: fallback, webhook_configs: [{url: "http://hook/unneeded"}]}
  - {name: other, opsgenie_configs: [{message: unneeded}]}
  - {name: pager, pagerduty_configs: [{routing_key: {secret: key}, http_config: &own {bearer_token: own}}]}
  - {name: chat, slack_configs: [{api_url: "https://slack.example.org/own", send_resolved: on, http_config: *own}]}
  - {name: mail, email_configs: [{to: ops@example.org}]}
time_intervals:
  - {name: night, time_intervals: [{times: [{start_time: "01:00", end_time: "02:00"}]}]}
  - {name: unneeded, time_intervals: [{weekdays: [sunday]}]}
heartbeat: http://watch.example.org/unneeded
alertmanagers: ["http://am.example.org:9093"]
rules: [{alert: unneeded, series: cpu_busy, above: 0.5}]
---
{"directory": "/etc/muster", "template_files": {"a.tmpl": "{{ define \"a\" }}text{{ end }}"}}
)";

Alert failed_node() {
  return {{{"alertname", "NodeFailed"}, {"node", "n1"}, {"severity", "critical"}}, {}};
}

TEST(AlertExcerpt, SendsTheAlertInTheSameWaysAndHasNothingElse) {
  const auto whole = read_alerting_config(kWholeConfig, {.stored = true});
  ASSERT_TRUE(whole) << whole.error().text;
  const std::string text = excerpt_for_alert(kWholeConfig, failed_node().labels).value();
  EXPECT_EQ(text.find("unneeded"), std::string::npos) << text;
  const auto part = read_alerting_config(text, {.stored = true});
  ASSERT_TRUE(part) << part.error().text;
  EXPECT_EQ((*part)->alertmanagers, (*whole)->alertmanagers);
  EXPECT_EQ((*part)->secrets, std::vector<std::string>{"key"});
  const auto expected = delivery_paths_of(**whole, failed_node(), make_whole_match());
  const auto paths = delivery_paths_of(**part, failed_node(), make_whole_match());
  ASSERT_EQ(expected.size(), 3U);
  ASSERT_EQ(paths.size(), 3U);
  for (std::size_t i = 0; i < paths.size(); ++i) {
    EXPECT_TRUE(*paths[i].to == *expected[i].to) << paths[i].to->name;
    EXPECT_EQ(paths[i].group_key, expected[i].group_key);
    EXPECT_EQ(paths[i].after, expected[i].after);
    EXPECT_EQ(paths[i].route->group_wait, expected[i].route->group_wait);
    EXPECT_EQ(paths[i].route->mute_during, expected[i].route->mute_during);
  }
}

TEST(AlertExcerpt, IsEmptyIfTheAlertReachesNobody) {
  for (const char* text : {"{}", "builtin_rules: false", R"(
route: {receiver: hook, routes: [{matchers: [node=n1], receiver: nobody}]}
receivers: [{name: nobody}, {name: hook, webhook_configs: [{url: "http://hook/"}]}])"}) {
    EXPECT_EQ(excerpt_for_alert(text, failed_node().labels).value(), "") << text;
  }
  EXPECT_FALSE(excerpt_for_alert("route: {receiver: missing}", failed_node().labels));
}

}  // namespace
}  // namespace muster::alerting
