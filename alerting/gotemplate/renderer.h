// Runs a parsed template.
//
// Pure function. It stays within the limits of alerting/gotemplate/workspace.h.
#pragma once

#include <string>

#include "alerting/gotemplate/syntax.h"
#include "alerting/gotemplate/templates.h"
#include "alerting/gotemplate/workspace.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

// An error message includes the position in the source. With Format::Slack, `data` must be masked
// (alerting/gotemplate/slack_text.h), and so is the result.
[[nodiscard]] Result<std::string> render_template(const Definition& main,
                                                  const Definitions& definitions, const Value& data,
                                                  Format format, Workspace& work);

}  // namespace muster::alerting::gotemplate
