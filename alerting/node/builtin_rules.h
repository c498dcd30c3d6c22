// Which rules does every node have by itself?
//
// Pure. Those of dashboards/prometheus/node_alerts.yml, under their names, thresholds, times and
// severities; tests/driver/agent/runtime/builtin_rules_test.cpp holds both to the same values.
#pragma once

#include <vector>

#include "alerting/node_rule.h"

namespace muster::alerting {

[[nodiscard]] std::vector<NodeRule> builtin_rules();

// The built-in ones, unless they are switched off, and then the document's.
[[nodiscard]] std::vector<NodeRule> all_rules(const NodeRules& nodes);

}  // namespace muster::alerting
