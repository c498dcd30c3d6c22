// Where does an agent keep its last good configuration, and that it tries another?
//
// Driver (DATA_DIR/agents-config and DATA_DIR/agents-trial, a Frame each). Blocks.
#pragma once

#include <string>

#include "base/error.h"
#include "configuration/trial.h"

namespace muster::configuration {

// Without the files: nothing. DataLoss, naming the one that cannot be read.
[[nodiscard]] Result<KeepTrial> load_trial(const std::string& data_dir);
[[nodiscard]] Status save_trial(const std::string& data_dir, const KeepTrial& kept);
[[nodiscard]] Status forget_trial(const std::string& data_dir);  // its report

}  // namespace muster::configuration
