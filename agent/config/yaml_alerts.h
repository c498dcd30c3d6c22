// How is the document for alerts written?
//
// Driver (YAML, RE2, time zones, templates); any thread. A key that Alertmanager has means what it
// means there; what muster lacks is refused with its line and column. docs/ALERTING.md has every
// key.
#pragma once

#include <memory>
#include <string_view>

#include "alerting/document.h"
#include "base/error.h"

namespace muster::agent {

// An alerting::ReadDocument. Of Document::for_nodes it reads Document::nodes again.
[[nodiscard]] Result<std::shared_ptr<const alerting::Document>> read_alert_document(
    std::string_view text, const alerting::Reading& reading);

}  // namespace muster::agent
