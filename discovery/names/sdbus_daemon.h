// How is a daemon of the machine asked something over the system bus?
//
// A driver (sd-bus), for sdbus_*.cpp of this room. One thread, which it blocks for kPatience at
// most. It starts no daemon. A connection that has failed is made anew by owner().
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
  static constexpr std::chrono::seconds kPatience{2};
  using Answer = std::shared_ptr<sd_bus_message>;
  using Fill = std::function<int(sd_bus_message*)>;  // appends arguments; below 0: failed

  // `name`: on the bus. `program`: for people. Both of static storage.
  SdbusDaemon(const char* name, const char* program) : name_(name), program_(program) {}

  // Another text whenever the daemon, or this connection, has begun anew. Unavailable: it does not
  // run.
  [[nodiscard]] Result<std::string> owner();
  // Pre: owner() has succeeded.
  Result<Answer> call(const char* path, const char* interface, const char* member,
                      const Fill& fill = {});
  // The one text or path that it answers with.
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
