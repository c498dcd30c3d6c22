// muster apply and muster validate, for a file of Consul's service and check definitions.
#pragma once

#include <optional>
#include <string>

#include "agent/cli/cli_commands.h"
#include "agent/cli/cli_target.h"
#include "base/time.h"

namespace muster::agent {

// `file`: its name in messages.
[[nodiscard]] Exit validate_definitions(const Target& target, const std::string& text,
                                        const std::string& file);
// Registers them at the agent that is asked. `wait`: for the first results of their checks.
[[nodiscard]] Exit apply_definitions(const Target& target, const std::string& text,
                                     const std::string& file, bool dry_run,
                                     std::optional<Duration> wait);

}  // namespace muster::agent
