// Declares the functions that read the sections of an alerting configuration.
//
// Internal to alerting/config/yaml_alerts.h. Each function records an error on the YAML node that
// causes it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "alerting/document.h"
#include "alerting/receivers/yaml_alert_values.h"
#include "base/io/yaml_reader.h"

namespace muster::alerting {

// yaml_alerts.cpp
bool read_between(const YamlNode& from, Duration& out, Duration least, Duration most);
[[nodiscard]] Matchers read_matcher_list(const YamlNode& from, const WholeMatch& whole_match);

// yaml_alert_receivers.cpp: `receivers`, `heartbeat`, `alertmanagers`, and the defaults for them in
// `global`.
void read_receivers(const YamlNode& root, AlertValues& values, Document& out);

inline constexpr std::size_t kAlertHeadersMax = 16;

// yaml_alert_http.cpp
void read_tls_config(const YamlNode& from, AlertValues& values, Transport& out);
void read_http_config(const YamlNode& from, AlertValues& values, Integration& out);

// yaml_alert_mail.cpp. `prefix` starts each key: "smtp_" in `global`, otherwise "".
void read_mail_server(const YamlNode& from, const std::string& prefix, AlertValues& values,
                      Integration& out);
void read_email(const YamlNode& from, AlertValues& values, Integration& out);

// yaml_alert_services.cpp: each reads one item of KIND_configs. On entry, `out` has the defaults
// from `global`.
void read_webhook(const YamlNode& from, AlertValues& values, Integration& out);
void read_slack(const YamlNode& from, AlertValues& values, Integration& out);
void read_teams(const YamlNode& from, AlertValues& values, Integration& out);
void read_telegram(const YamlNode& from, AlertValues& values, Integration& out);
void read_discord(const YamlNode& from, AlertValues& values, Integration& out);
void read_pagerduty(const YamlNode& from, AlertValues& values, Integration& out);
void read_opsgenie(const YamlNode& from, AlertValues& values, Integration& out);
void read_pushover(const YamlNode& from, AlertValues& values, Integration& out);
void read_ntfy(const YamlNode& from, AlertValues& values, Integration& out);
// Reads Slack's URL or an app token. `prefix` starts each key: "slack_" in `global`, otherwise "".
void read_slack_access(const YamlNode& from, const std::string& prefix, AlertValues& values,
                       Integration& out);

// yaml_alert_rules.cpp: `rules`, `builtin_rules`, `certificates`.
void read_node_rules(const YamlNode& root, const DocumentReadOptions& reading,
                     const WholeMatch& whole_match, Document& out);

}  // namespace muster::alerting
