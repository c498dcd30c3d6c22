// Reads the number of failed systemd units on this machine.
//
// Driver (libsystemd's sd-bus). It reads one property of systemd's manager, for callers that do not
// collect all units. Blocks for at most a second; one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

struct sd_bus;

namespace muster::collector {

class SdbusFailedUnits {
 public:
  // Returns nothing if there is no systemd, or if systemd does not answer.
  [[nodiscard]] std::optional<std::uint32_t> count();

 private:
  struct Closer {
    void operator()(sd_bus* bus) const;
  };
  std::unique_ptr<sd_bus, Closer> bus_;  // null until the next count() connects
};

}  // namespace muster::collector
