// Tests the severity and the title that pagers get. No request is sent.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

// The alerts are named A0, A1 and so on, and each is newer than the one before.
Notification with_severities(const std::vector<std::string>& severities) {
  Notification notification;
  for (const std::string& severity : severities) {
    const std::size_t number = notification.alerts.size();
    notification.alerts.push_back(
        {{{{"alertname", "A" + std::to_string(number)}, {"severity", severity}},
          {{"cause", "cause " + std::to_string(number)}},
          WallTime(std::chrono::seconds(number))},
         "f"});
  }
  return notification;
}

HttpMessage pager_message(Channel channel, const Notification& notification, Texts texts = {}) {
  Integration to{.url = {"http://127.0.0.1/"}};
  to.channel = channel;
  to.texts = std::move(texts);
  return message_for(to, notification).value();
}

std::string levels_of(const Notification& notification, const Texts& texts = {}) {
  const auto body = [&](Channel channel) {
    return read_json(pager_message(channel, notification, texts).request.body);
  };
  return body(Channel::PagerDuty).at("payload").value("severity", "") + " " +
         body(Channel::Opsgenie).value("priority", "");
}

TEST(PagerPriority, IsTheHighestSeverityThatFires) {
  for (const auto& [severity, levels] : {std::pair{"critical", "critical P1"},
                                         {"Major", "error P2"},
                                         {"sev7", "error P3"},
                                         {"", "error P3"},
                                         {"warning", "warning P3"},
                                         {"info", "info P5"}})
    EXPECT_EQ(levels_of(with_severities({"info", severity, "info"})), levels) << severity;
  Notification partly_resolved = with_severities({"warning", "critical"});
  partly_resolved.alerts[1].firing = false;
  EXPECT_EQ(levels_of(partly_resolved), "warning P3");
}

TEST(PagerPriority, AConfiguredOneWinsIfTheServiceKnowsIt) {
  const Notification mixed = with_severities({"critical", "warning"});
  EXPECT_EQ(levels_of(mixed, {{"severity", "error"}, {"priority", "P4"}}), "error P4");
  EXPECT_EQ(levels_of(mixed, {{"severity", "{{ .CommonLabels.severity }}"}, {"priority", "P9"}}),
            "critical P1");
}

TEST(PagerPriority, OpsgenieGetsAnUpdateThatNoTemplateLowers) {
  Notification mixed = with_severities({"warning", "critical"});
  EXPECT_TRUE(pager_message(Channel::Opsgenie, mixed).follow_ups.empty());
  mixed.reason = "new alerts added";
  EXPECT_EQ(pager_message(Channel::Opsgenie, mixed).follow_ups.at(0).body, R"({"priority":"P1"})");
  const Texts own{{"priority", "{{ if .CommonLabels.severity }}P1{{ else }}P3{{ end }}"}};
  EXPECT_TRUE(pager_message(Channel::Opsgenie, mixed, own).follow_ups.empty());
}

TEST(PagerPriority, TheTitleNamesTheMostSevereAlertAndItsCause) {
  EXPECT_EQ(title_of(with_severities({"info", "error", "warning"})), "[FIRING:3] A1: cause 1");
  Notification equal = with_severities({"critical", "critical", "critical"});
  EXPECT_EQ(title_of(equal), "[FIRING:3] A2: cause 2");
  equal.alerts[0].alert.labels.set("check", "shop");
  for (NotifiedAlert& one : equal.alerts) one.alert.annotations.set(kIncident, "workload db");
  EXPECT_EQ(title_of(equal), "[FIRING:3] A1: cause 1");
}

}  // namespace
}  // namespace muster::alerting
