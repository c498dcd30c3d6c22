// Implements `muster apply` and `muster validate` for a file of Consul service and check
// definitions.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"
#include "cli/cli_commands.h"
#include "cli/cli_target.h"

namespace muster::agent {

// `file` is the file name for messages.
[[nodiscard]] Exit validate_definitions(const Target& target, const std::string& text,
                                        const std::string& file);
// Registers the definitions at the target agent. `wait`, if set, is how long to wait for the first
// results of their checks.
[[nodiscard]] Exit apply_definitions(const Target& target, const std::string& text,
                                     const std::string& file, bool dry_run,
                                     std::optional<Duration> wait);

}  // namespace muster::agent
