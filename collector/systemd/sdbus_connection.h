// What goes over one connection to systemd?
//
// Driver (libsystemd's sd-bus, base/io/sdbus_systemd). Turns messages into calls of a SystemdUnits
// and its questions into method calls. One thread; a connection that has failed stays so.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/io/sdbus_systemd.h"
#include "base/time.h"
#include "collector/systemd/systemd_units.h"

namespace muster::collector {

class SdbusConnection {
 public:
  // Pre: `units` outlives this object. Does not wait: whether somebody answers shows later.
  [[nodiscard]] static Result<std::unique_ptr<SdbusConnection>> open(SystemdUnits& units);
  SdbusConnection(const SdbusConnection&) = delete;
  SdbusConnection& operator=(const SdbusConnection&) = delete;

  // Handles one message that has come; false: there was none. An error: the connection is lost.
  [[nodiscard]] Result<bool> process(Instant now);
  // Sends what the units ask by now. Does not wait.
  void ask(Instant now);

  // What to wait for before the next process(), with poll.
  [[nodiscard]] int descriptor() const;
  [[nodiscard]] int events() const;
  [[nodiscard]] Duration patience(Instant now) const;  // the longest that may be waited

 private:
  explicit SdbusConnection(SystemdUnits& units) : units_(units) {}
  void begin();
  void fail_with(const std::string& why) { systemd_->fail_with(why); }
  // Sends a method call whose arguments are all strings.
  void call(const char* path, const char* interface, const char* member,
            const std::vector<std::string>& arguments, SdbusSystemd::Heard answered);
  void send(const Question& question);
  void ask_manager(const char* name, std::string SystemProperties::*into);

  void on_property(const AskUnit& asked, sd_bus_message* answer);
  void on_list(const Question& asked, sd_bus_message* answer);
  void on_changed(sd_bus_message* message);

  SystemdUnits& units_;
  std::unique_ptr<SdbusSystemd> systemd_;  // never null after open()
  Instant now_{};
  SystemProperties manager_;
  std::size_t manager_asked_ = 0;
};

}  // namespace muster::collector
