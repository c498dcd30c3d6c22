// Parses and validates the alerting configuration.
//
// Driver (YAML, RE2, time zones, templates); any thread. A key that Alertmanager also has means the
// same here. A feature that muster lacks is refused, with its line and column. docs/ALERTING.md
// describes the keys.
#pragma once

#include <memory>
#include <string_view>

#include "alerting/alerting_config.h"
#include "base/error.h"

namespace muster::alerting {

// Implements ReadConfig. It can also parse the text AlertingConfig::for_nodes, which gives
// the same AlertingConfig::nodes again.
[[nodiscard]] Result<std::shared_ptr<const AlertingConfig>> read_alerting_config(
    std::string_view text, const ConfigReadOptions& reading);

}  // namespace muster::alerting
