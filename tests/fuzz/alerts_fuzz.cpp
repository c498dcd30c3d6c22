// Can a document for alerts, a post of alerts or a node's file of rules do more than be refused?
// libFuzzer's entry point: the input is tried as each. What is taken is then used.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "agent/api/alertmanager.h"
#include "agent/config/re2_whole_match.h"
#include "agent/config/yaml_alerts.h"
#include "alerting/node/builtin_rules.h"
#include "alerting/node/remembered.h"
#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/mustache_templates.h"
#include "alerting/routing.h"
#include "base/problem.h"

namespace {

using namespace muster;
using namespace muster::alerting;

constexpr WallTime kNow{std::chrono::seconds(1'800'000'000)};

void evaluate(const std::vector<NodeRule>& rules, Remembered remembered) {
  Evaluator evaluator({{{"node", "n1"}},
                       {},
                       std::chrono::seconds(10),
                       agent::make_whole_match(),
                       render_annotation},
                      std::move(remembered));
  evaluator.configure(rules);
  for (int i = 0; i < 3; ++i) {
    const auto value = static_cast<float>(i);
    evaluator.evaluate(kNow + i * std::chrono::seconds(10),
                       {{"load1", value}, {"filesystem_used:/", 1}},
                       {{"level", "", MetricType::Gauge, {{{{"job", "db"}}, value}}}});
  }
  CHECK(evaluator.firing().size() <= kAlertsOfNodeMax);
}

void tell(const Integration& to, const Notification& notification) {
  if (to.channel == Channel::Email) {
    for (const std::string& header : mail_for(to, notification).headers) CHECK(valid_utf8(header));
  } else if (const auto message = message_for(to, notification)) {
    CHECK(valid_utf8(message->request.body));
  }
}

void use(const Document& document) {
  Notification notification;
  notification.alerts = {
      {{{{"alertname", "A"}, {"team", "\xff\"<\n"}}, {{"summary", "{{a}}"}}, kNow}, "f"}};
  for (const Way& way :
       ways_of(document, notification.alerts[0].alert, agent::make_whole_match())) {
    (void)is_open(document, *way.route, kNow);
  }
  for (const Receiver& receiver : document.receivers) {
    for (const Integration& to : receiver.integrations) tell(to, notification);
  }
  evaluate(document.nodes.rules, {});
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto document = agent::read_alert_document(text, {.advises = true})) use(**document);
  if (const auto file = read_rules_file(text)) evaluate(builtin_rules(), file->remembered);
  std::string problems;
  Notification posted;
  const std::string mended = agent::am_mended(std::string(text));
  CHECK(valid_utf8(mended));
  // nlohmann stops at a NUL, and does not look at what follows.
  CHECK(mended == text || text.find('\0') != std::string::npos || !nlohmann::json::accept(text));
  const auto alerts = agent::parse_posted_alerts(mended, kNow, problems);
  for (const AlertRecord& alert : alerts.value_or(std::vector<AlertRecord>())) {
    CHECK(check_alert(alert));
    posted.alerts.push_back({alert_of(alert), fingerprint(alert.labels)});
  }
  for (const Channel channel : {Channel::Webhook, Channel::Email, Channel::Teams, Channel::Ntfy,
                                Channel::Discord, Channel::Pushover, Channel::Opsgenie}) {
    if (!posted.alerts.empty()) tell({.channel = channel}, posted);
  }
  return 0;
}
