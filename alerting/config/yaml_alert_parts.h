// Declares the functions that read the sections of an alerting configuration.
//
// Internal to alerting/config/yaml_alerts.h. Each function records an error on the YAML node that
// causes it.
#pragma once

#include "alerting/alerting_config.h"
#include "alerting/receivers/yaml_alert_values.h"
#include "base/io/yaml_reader.h"

namespace muster::alerting {

// yaml_alerts.cpp
[[nodiscard]] Matchers read_matcher_list(const YamlNode& from, const WholeMatch& whole_match);

// yaml_alert_receivers.cpp: `receivers`, `heartbeat`, `alertmanagers`, and the defaults for them in
// `global`.
void read_receivers(const YamlNode& root, AlertValues& values, AlertingConfig& out);

// yaml_alert_rules.cpp: `rules`, `builtin_rules`, `certificates`.
void read_node_rules(const YamlNode& root, const ConfigReadOptions& reading,
                     const WholeMatch& whole_match, AlertingConfig& out);

// Reads a whole configuration. Problems are recorded in the YamlFile of `root`.
void read_alerting_document(const YamlNode& root, const YamlNode& attachment,
                            const ConfigReadOptions& reading, AlertingConfig& out);

}  // namespace muster::alerting
