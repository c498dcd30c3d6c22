// When does systemd hear that the agent is up, how it is, and that it is alive?
//
// A driver (Asio). Fed by the control loop itself: a loop that stands still stops feeding, and
// systemd restarts the agent. Does nothing where systemd does not listen.
#pragma once

#include <memory>
#include <string>

#include "base/time.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioNotify {
 public:
  explicit AsioNotify(asio::io_context& io);
  ~AsioNotify();

  // ready() after `at_most`, if nobody has called it before.
  void begin(Duration at_most);
  // systemd waits to hear of ready().
  [[nodiscard]] bool awaited() const;
  // READY=1, then WATCHDOG=1 at half of the interval that systemd wants. Repeats do nothing.
  void ready();
  // What `systemctl status` shows. One line. Said when it is another one than before.
  void status(const std::string& line);
  // From now on systemd's time for a stop does not run out while the loop turns: whoever calls it
  // has a deadline of their own.
  void prolong();
  void stopping();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::agent
