// Which parts does the reader of the document for alerts have?
//
// The inside of agent/config/yaml_alerts.h. Each records what is wrong at the node where it stands.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "alerting/document.h"
#include "base/io/yaml_reader.h"

namespace muster::agent {

// yaml_alerts.cpp
bool read_between(const YamlNode& from, Duration& out, Duration least, Duration most);
[[nodiscard]] alerting::Matchers read_matcher_list(const YamlNode& from,
                                                   const alerting::WholeMatch& whole_match);

// yaml_alert_receivers.cpp: `receivers`, `heartbeat`, `alertmanagers`, and what `global` says of
// them.
void read_receivers(const YamlNode& root, alerting::Document& out);

// yaml_alert_rules.cpp: `rules`, `builtin_rules`, `certificates`.
void read_node_rules(const YamlNode& root, const alerting::Reading& reading,
                     const alerting::WholeMatch& whole_match, alerting::Document& out);

}  // namespace muster::agent
