// Where does the agent say what it does? One line each, on stderr; as text that would end in
// systemd's journal, there itself, with the fields of journal_fields.h.
//
// A driver (spdlog). Any thread.
#pragma once

#include <string>

#include "agent/core/effects.h"

namespace muster::agent {

// `level`: trace, debug, info, warn, error; `format`: text or json. Once, before anything is said.
void open_journal(const std::string& level, const std::string& format, const std::string& node);
void set_journal(const std::string& level, const std::string& format);  // another one from now on
void say(Level level, const std::string& text, const Subject& about = {});

}  // namespace muster::agent
