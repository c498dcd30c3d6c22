// How does one talk to systemd?
//
// Driver (libsystemd's sd-bus): a connection to the system bus, or to DBUS_SYSTEM_BUS_ADDRESS. One
// thread; only wait() waits. What comes is handed to whoever asked for it, from within process().
// A connection that has failed stays so: the next one begins anew. Only what the owner of systemd's
// name says is believed, and another owner is a lost connection.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "base/error.h"

struct sd_bus;
struct sd_bus_message;

namespace muster {

inline constexpr const char* kSystemdManagerPath = "/org/freedesktop/systemd1";
inline constexpr const char* kSystemdManager = "org.freedesktop.systemd1.Manager";

class SdbusSystemd {
 public:
  using Heard = std::function<void(sd_bus_message*)>;
  using Fill =
      std::function<int(sd_bus_message*)>;  // appends arguments; below 0: failed, as sd-bus

  // Whether somebody answers shows later: `connected` is called when systemd is there and tells
  // what happens to its units. It may call hear() and call(). A call without an answer within
  // `patience` is answered by an error.
  [[nodiscard]] static Result<std::unique_ptr<SdbusSystemd>> open(
      std::function<void()> connected, std::chrono::seconds patience = std::chrono::seconds(10));
  ~SdbusSystemd();
  SdbusSystemd(const SdbusSystemd&) = delete;
  SdbusSystemd& operator=(const SdbusSystemd&) = delete;

  // From now on signals of systemd that match: "member='UnitNew'", see the D-Bus specification.
  void hear(const std::string& rule, Heard heard);
  // `answered` gets the answer, which may be an error: error_of(). A Status that is none: nothing
  // was sent, and nobody answers.
  Status call(const char* path, const char* interface, const char* member, const Fill& fill,
              Heard answered);

  // Handles one message that has come; false: there was none. An error: the connection is lost. To
  // be called after each call() from outside, too.
  [[nodiscard]] Result<bool> process();
  void fail_with(std::string why);  // process() says so

  // What to wait for before the next process().
  [[nodiscard]] int descriptor() const;
  [[nodiscard]] int events() const;  // of poll(2)
  [[nodiscard]] std::optional<std::chrono::steady_clock::time_point> deadline() const;
  void wait(std::chrono::microseconds most);  // for that, by who has nothing else to wait for

 private:
  struct Waiting {
    SdbusSystemd* self = nullptr;
    Heard heard;
    sd_bus_message* question = nullptr;  // not sent yet; null: it was, or this is a match
    std::list<Waiting>::iterator at{};
  };
  struct Library;  // what the library calls back

  SdbusSystemd() = default;
  Status begin(std::function<void()> connected, std::chrono::microseconds patience);
  void match(const std::string& rule, Heard heard);
  Status send(const char* destination, const char* path, const char* interface, const char* member,
              const Fill& fill, Heard answered);

  sd_bus* bus_ = nullptr;
  std::string failed_;  // why; empty: it is well
  std::string owner_;   // of systemd's name; empty: not known yet
  void send_more();

  std::list<Waiting> matches_;
  std::list<Waiting> calls_;  // oldest first: the first asked_ of them were sent
  std::size_t asked_ = 0;
};

// Of an answer; nothing: it is none. Codes: NotFound, InvalidArgument, PermissionDenied, Exhausted,
// Conflict (a unit of that name is there); else Internal.
[[nodiscard]] std::optional<Error> error_of(sd_bus_message* answer);

// Of a unit, in both directions; empty: it is none.
[[nodiscard]] std::string unit_path(const std::string& unit);
[[nodiscard]] std::string unit_at(const char* path);

// Whether this machine was started by systemd and has a bus. Nobody is asked: who begins anew at
// the same time would not answer.
[[nodiscard]] bool runs_systemd();

}  // namespace muster
