// Detects a rule that can never fire, whatever a node measures.
//
// Pure.
#pragma once

#include <string>

#include "alerting/node_rule.h"

namespace muster::alerting {

// Returns the reason as a message for the user, or an empty string if the rule can fire.
[[nodiscard]] std::string why_impossible(const NodeRule& rule);

}  // namespace muster::alerting
