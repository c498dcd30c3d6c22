// How is a line of the log written, for people and as fields of systemd's journal?
//
// Pure functions.
#pragma once

#include <string>
#include <vector>

#include "agent/core/effects.h"

namespace muster::agent {

// In one line of ASCII: whatever could end the line or move the cursor is escaped as in JSON;
// quotes stand as they are.
[[nodiscard]] std::string plain_line(const std::string& text);

// "NAME=value" each. The text as plain_line() has it; the subject as it is, which the journal can
// bear whatever it holds.
[[nodiscard]] std::vector<std::string> journal_fields(Level level, const std::string& text,
                                                      const Subject& about);

}  // namespace muster::agent
