// Writes structured entries to systemd's journal.
//
// A driver (libsystemd). Any thread.
#pragma once

#include <string>
#include <vector>

namespace muster::agent {

// Whether this process's stderr is connected to the journal, according to JOURNAL_STREAM.
[[nodiscard]] bool stderr_is_journal();

// Writes one entry of "NAME=value" fields. Returns false if the journal did not accept it.
[[nodiscard]] bool write_to_journal(const std::vector<std::string>& fields);

}  // namespace muster::agent
