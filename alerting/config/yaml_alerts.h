// Parses and validates the alerting configuration.
//
// Driver (YAML, RE2, time zones, templates); any thread. A key that Alertmanager also has means the
// same here. A feature that muster lacks is refused, with its line and column. docs/ALERTING.md
// describes the keys.
#pragma once

#include <memory>
#include <string_view>

#include "alerting/document.h"
#include "base/error.h"

namespace muster::alerting {

// Implements ReadDocument. It can also parse the text Document::for_nodes, which gives
// the same Document::nodes again.
[[nodiscard]] Result<std::shared_ptr<const Document>> read_alert_document(
    std::string_view text, const DocumentReadOptions& reading);

}  // namespace muster::alerting
