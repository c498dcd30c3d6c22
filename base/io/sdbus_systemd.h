// An asynchronous D-Bus connection to systemd.
//
// Driver (libsystemd's sd-bus). It connects to the system bus, or to DBUS_SYSTEM_BUS_ADDRESS. One
// thread; only wait() blocks. process() passes each incoming message to its handler. A failed
// connection does not recover, so the caller must open a new one. Only messages from the owner of
// systemd's bus name are trusted, and a change of that owner counts as a lost connection.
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
  // Appends the arguments of a call. A negative result is an error, as in sd-bus.
  using Fill = std::function<int(sd_bus_message*)>;

  // Returns before systemd has answered. `connected` is called once systemd is on the bus and sends
  // signals about its units; it may call hear() and call(). A call that gets no answer within
  // `timeout` is answered with an error.
  [[nodiscard]] static Result<std::unique_ptr<SdbusSystemd>> open(
      std::function<void()> connected, std::chrono::seconds timeout = std::chrono::seconds(10));
  ~SdbusSystemd();
  SdbusSystemd(const SdbusSystemd&) = delete;
  SdbusSystemd& operator=(const SdbusSystemd&) = delete;

  // Passes each later systemd signal that matches `rule` to `handler`. An example of a rule is
  // "member='UnitNew'"; see the D-Bus specification.
  void hear(const std::string& rule, Heard handler);
  // `answered` gets the answer, which may be an error (see error_of()). If call() itself fails,
  // nothing was sent and `answered` is never called.
  Status call(const char* path, const char* interface, const char* member, const Fill& fill,
              Heard answered);

  // Handles one received message, and returns false if there was none. An error means that the
  // connection is lost. Must also be called after each call() that is not made from a handler.
  [[nodiscard]] Result<bool> process();
  void fail_with(std::string why);  // process() then returns this error

  // The descriptor, events and deadline to wait for before the next process().
  [[nodiscard]] int descriptor() const;
  [[nodiscard]] int events() const;  // for poll(2)
  [[nodiscard]] std::optional<std::chrono::steady_clock::time_point> deadline() const;
  // Blocks until process() has work, for at most `most`. For callers without an event loop.
  void wait(std::chrono::microseconds most);

 private:
  struct Waiting {
    SdbusSystemd* self = nullptr;
    Heard handler;
    sd_bus_message* question = nullptr;  // the unsent call; null once sent, and for a signal match
    std::list<Waiting>::iterator at{};
  };
  struct Library;  // the callbacks for sd-bus

  SdbusSystemd() = default;
  Status begin(std::function<void()> connected, std::chrono::microseconds timeout);
  void match(const std::string& rule, Heard handler);
  Status send(const char* destination, const char* path, const char* interface, const char* member,
              const Fill& fill, Heard answered);

  sd_bus* bus_ = nullptr;
  std::string failed_;  // reason for the failure; empty while the connection works
  std::string owner_;   // owner of systemd's bus name; empty if not known yet
  void send_more();

  std::list<Waiting> matches_;
  std::list<Waiting> calls_;  // oldest first; the first `asked_` calls have been sent
  std::size_t asked_ = 0;
};

// Returns the error in an answer, or nullopt if the call succeeded. The code is NotFound,
// InvalidArgument, PermissionDenied, Exhausted, Conflict (a unit of that name exists) or Internal.
[[nodiscard]] std::optional<Error> error_of(sd_bus_message* answer);

// Convert a unit name to its object path and back. unit_at() returns an empty string if the path is
// not that of a unit.
[[nodiscard]] std::string unit_path(const std::string& unit);
[[nodiscard]] std::string unit_at(const char* path);

// Whether this machine was booted by systemd and has a system bus. This sends no request, because a
// service that is restarting at that moment would not answer.
[[nodiscard]] bool runs_systemd();

}  // namespace muster
