// Formats a log message as a line of text, and as fields for systemd's journal.
//
// Pure functions.
#pragma once

#include <string>
#include <vector>

#include "agent/core/effects.h"

namespace muster::agent {

// Returns one line of ASCII. Characters that could end the line or move the cursor are escaped as
// in JSON. Quotes are not escaped.
[[nodiscard]] std::string plain_line(const std::string& text);

// Returns "NAME=value" strings. The text is escaped by plain_line(). The subject is not escaped,
// because the journal accepts any bytes in a field.
[[nodiscard]] std::vector<std::string> journal_fields(Level level, const std::string& text,
                                                      const Subject& about);

}  // namespace muster::agent
