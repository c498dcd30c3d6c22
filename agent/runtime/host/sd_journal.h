// How does a line get into systemd's journal with its fields?
//
// A driver (libsystemd). Any thread.
#pragma once

#include <string>
#include <vector>

namespace muster::agent {

// Whether what this process writes on stderr ends there, as JOURNAL_STREAM tells.
[[nodiscard]] bool stderr_is_journal();

// One entry of "NAME=value" each. False: nobody took it.
[[nodiscard]] bool write_to_journal(const std::vector<std::string>& fields);

}  // namespace muster::agent
