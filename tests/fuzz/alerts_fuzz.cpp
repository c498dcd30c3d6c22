// Fuzzes the parsers of the alerting configuration, of posted alerts and of a node's rules file.
// libFuzzer's entry point tries the input as each of them, and then uses whatever was accepted.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "alerting/config/yaml_alerts.h"
#include "alerting/node/builtin_rules.h"
#include "alerting/node/rules_file.h"
#include "alerting/re2_whole_match.h"
#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/mustache_templates.h"
#include "alerting/routing.h"
#include "api/alertmanager.h"
#include "base/problem.h"

namespace {

using namespace muster;
using namespace muster::alerting;

constexpr WallTime kNow{std::chrono::seconds(1'800'000'000)};

void evaluate(const std::vector<NodeRule>& rules, EvaluatorState state) {
  Evaluator evaluator(
      {{{"node", "n1"}}, {}, std::chrono::seconds(10), make_whole_match(), render_annotation},
      std::move(state));
  evaluator.configure(rules);
  for (int i = 0; i < 3; ++i) {
    const auto value = static_cast<float>(i);
    evaluator.evaluate(kNow + i * std::chrono::seconds(10),
                       {{"load1", value}, {"filesystem_used:/", 1}},
                       {{"level", "", MetricType::Gauge, {{{{"job", "db"}}, value}}}});
  }
  CHECK(evaluator.firing().size() <= kAlertsOfNodeMax);
}

void render_notification(const Integration& to, const Notification& notification) {
  if (to.channel == Channel::Email) {
    for (const std::string& header : mail_for(to, notification).headers) CHECK(valid_utf8(header));
  } else if (const auto message = message_for(to, notification)) {
    CHECK(valid_utf8(message->request.body));
  }
}

void use(const AlertingConfig& config) {
  Notification notification;
  notification.alerts = {
      {{{{"alertname", "A"}, {"team", "\xff\"<\n"}}, {{"summary", "{{a}}"}}, kNow}, "f"}};
  for (const DeliveryPath& path :
       delivery_paths_of(config, notification.alerts[0].alert, make_whole_match())) {
    (void)is_open(config, *path.route, kNow);
  }
  for (const Receiver& receiver : config.receivers) {
    for (const Integration& to : receiver.integrations) render_notification(to, notification);
  }
  evaluate(config.nodes.rules, {});
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto config = read_alerting_config(text, {.wants_advice = true})) use(**config);
  if (const auto file = read_rules_file(text)) evaluate(builtin_rules(), file->state);
  std::string problems;
  Notification posted;
  const std::string sanitized = agent::am_sanitize_json(std::string(text));
  CHECK(valid_utf8(sanitized));
  // nlohmann stops at a NUL and ignores the rest.
  CHECK(sanitized == text || text.find('\0') != std::string::npos || !nlohmann::json::accept(text));
  const auto alerts = agent::parse_posted_alerts(sanitized, kNow, problems);
  for (const AlertRecord& alert : alerts.value_or(std::vector<AlertRecord>())) {
    CHECK(check_alert(alert));
    posted.alerts.push_back({alert_of(alert), fingerprint(alert.labels)});
  }
  for (const Channel channel : {Channel::Webhook, Channel::Email, Channel::Teams, Channel::Ntfy,
                                Channel::Discord, Channel::Pushover, Channel::Opsgenie}) {
    if (!posted.alerts.empty()) render_notification({.channel = channel}, posted);
  }
  return 0;
}
