// Calls the methods of a system daemon over the system bus.
//
// A driver (sd-bus), for the sdbus_*.cpp files in this folder. It blocks its one thread for at most
// kCallTimeout. It never starts a daemon. owner() reconnects after the connection has failed.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "base/error.h"

struct sd_bus;
struct sd_bus_message;

namespace muster::discovery {

class SdbusDaemon {
 public:
  static constexpr std::chrono::seconds kCallTimeout{2};
  using Answer = std::shared_ptr<sd_bus_message>;
  using Fill = std::function<int(sd_bus_message*)>;  // appends the arguments; negative on failure

  // `name` is the daemon's bus name, and `program` its name in messages. Both need static storage.
  SdbusDaemon(const char* name, const char* program) : name_(name), program_(program) {}

  // Returns a text that changes whenever the daemon has restarted or this connection was reopened.
  // Fails with Unavailable if the daemon is not running.
  [[nodiscard]] Result<std::string> owner();
  // Pre: owner() has succeeded.
  Result<Answer> call(const char* path, const char* interface, const char* member,
                      const Fill& fill = {});
  // Calls a method that returns one string or object path.
  [[nodiscard]] Result<std::string> text(const char* path, const char* interface,
                                         const char* member, const Fill& fill = {});
  [[nodiscard]] sd_bus* bus() const { return bus_.get(); }

 private:
  Result<Answer> call_at(const char* name, const char* path, const char* interface,
                         const char* member, const Fill& fill);

  const char* name_;
  const char* program_;
  std::shared_ptr<sd_bus> bus_;
  unsigned connections_ = 0;
};

}  // namespace muster::discovery
