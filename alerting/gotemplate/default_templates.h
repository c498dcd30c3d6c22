// The default templates, such as slack.default.title, which Alertmanager users call without
// defining them.
//
// Pure. The plain-text templates give the same output as Alertmanager's. The HTML mail has its own
// design.
#pragma once

#include <string>

namespace muster::alerting::gotemplate {

[[nodiscard]] std::string default_templates();  // the source of all of them

}  // namespace muster::alerting::gotemplate
