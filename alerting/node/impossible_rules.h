// Finds a rule that cannot fire, whatever a node measures.
//
// Pure.
#pragma once

#include <string>

#include "alerting/node_rule.h"

namespace muster::alerting {

// For people; empty: it may fire.
[[nodiscard]] std::string why_impossible(const NodeRule& rule);

}  // namespace muster::alerting
