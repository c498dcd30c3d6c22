// Predicts whether a program would start on this node, without starting it.
//
// A driver (POSIX). Looking up users may block, so any thread but the control thread. The caller
// may see fewer files than the program will, so only what is certainly missing counts as an error.
#pragma once

#include <string>

#include "base/error.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

// Validates the user, the working directory and the program. Pre: the command is not empty.
[[nodiscard]] Status check_start(const ProcessStart& start);

// Returns why an agent cannot store its state in `directory`, now or soon; empty if it can.
// `was_full` is the previous result. It adds hysteresis, so that the result does not flap at the
// limit.
[[nodiscard]] std::string directory_trouble(const std::string& directory, bool was_full);

// Names what an existing program lacks. The kernel reports a missing script interpreter or loader
// as if the program itself were missing. Empty if the program really is missing.
[[nodiscard]] std::string missing_dependency_of(const std::string& program);

}  // namespace muster::workloads
