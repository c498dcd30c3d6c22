// Renders a Mustache template of a config file.
//
// Driver (kainjow's Mustache); stateless, any thread. A value is escaped only if its tag asks for
// that. A missing value is an error, and is never treated as empty.
#pragma once

#include <string>
#include <string_view>

#include "configuration/rendering.h"

namespace muster::configuration {

// Implements Render. The instances of a service are sorted by address and port.
[[nodiscard]] Result<std::string> render_template(std::string_view text, const Sources& sources);

}  // namespace muster::configuration
