// Reads raw input from the terminal, and reports signals.
//
// A driver (termios, signalfd), for `muster exec`. Create it before any other thread starts, so
// that no other thread receives its signals.
#pragma once

#include <optional>
#include <string>

#include <termios.h>

#include "base/io/posix_file.h"

namespace muster::agent {

[[nodiscard]] bool stdin_is_terminal();

class PosixInput {
 public:
  // If `raw` is set and standard input is a terminal, turns off echo and the processing of special
  // keys.
  explicit PosixInput(bool raw);
  ~PosixInput() { restore(); }
  PosixInput(const PosixInput&) = delete;
  PosixInput& operator=(const PosixInput&) = delete;

  struct WaitResult {
    std::string bytes{};
    bool ended = false;  // end of standard input
    bool resized = false;
    int signal = 0;  // a signal that asks this program to exit, or 0
  };
  // Waits for up to `bytes_max` bytes of input or for a signal, for at most `milliseconds` (-1
  // means forever). If `bytes_max` is 0, waits only for a signal.
  [[nodiscard]] WaitResult wait(std::size_t bytes_max, int milliseconds) const;
  void restore() const;  // thread-safe, and may be called repeatedly

 private:
  std::optional<termios> before_;
  Descriptor signals_;
};

}  // namespace muster::agent
