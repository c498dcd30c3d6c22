// Defines the alert rules that every node evaluates by default.
//
// Pure. The rules have the names, thresholds, durations and severities of
// dashboards/prometheus/node_alerts.yml. tests/driver/agent/runtime/builtin_rules_test.cpp verifies
// that the two agree.
#pragma once

#include <vector>

#include "alerting/node_rule.h"

namespace muster::alerting {

[[nodiscard]] std::vector<NodeRule> builtin_rules();

// Returns the built-in rules, unless they are disabled, followed by the user's rules.
[[nodiscard]] std::vector<NodeRule> all_rules(const NodeRules& nodes);

// Removes the built-in NodeRebooted. Call it after an orderly reboot, which no metric distinguishes
// from a crash. The rule must still be evaluated, because it compares with earlier boots.
void drop_reboot_alert(const NodeRules& nodes, std::vector<AlertRecord>& firing);

}  // namespace muster::alerting
