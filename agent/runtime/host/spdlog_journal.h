// Where does the agent say what it does? One line each, on stderr; as text that would end in
// systemd's journal, there itself, with the fields of journal_fields.h.
//
// A driver (spdlog). Any thread.
#pragma once

#include <string>
#include <thread>

#include "agent/core/effects.h"

namespace muster::agent {

// `level`: trace, debug, info, warn, error; `format`: text or json. Once, before anything is said.
void open_journal(const std::string& level, const std::string& format, const std::string& node);
void set_journal(const std::string& level, const std::string& format);  // another one from now on
void say(Level level, const std::string& text, const Subject& about = {});

// While it lives, a thread of its own writes, and nobody who says something waits for a full pipe,
// a slow disk or a journald that hangs. 4 MiB wait at most; what is beyond is dropped and counted.
// It begins before all other threads that say something, and ends after them.
class JournalThread {
 public:
  JournalThread();
  ~JournalThread();  // waits until all is written
  JournalThread(const JournalThread&) = delete;
  JournalThread& operator=(const JournalThread&) = delete;

  [[nodiscard]] static bool flush(Duration within);  // false: not all is written by then

 private:
  std::thread thread_;
};

}  // namespace muster::agent
