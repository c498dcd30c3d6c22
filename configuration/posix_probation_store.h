// Stores an agent's last good version of the config set `agents`, and the report of its latest
// probation.
//
// Driver (DATA_DIR/agents-config and DATA_DIR/agents-trial, each one Frame). Blocks.
#pragma once

#include <string>

#include "base/error.h"
#include "configuration/config_probation.h"

namespace muster::configuration {

// Missing files give empty values. DataLoss: a file cannot be read; the message names it.
[[nodiscard]] Result<SaveProbation> load_probation(const std::string& data_dir);
[[nodiscard]] Status save_probation(const std::string& data_dir, const SaveProbation& state);
[[nodiscard]] Status forget_probation(const std::string& data_dir);  // Removes only the report.

}  // namespace muster::configuration
