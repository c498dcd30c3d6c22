// How many units of this machine have failed?
//
// Driver (libsystemd's sd-bus): one property of systemd's manager, for who does not collect all
// units. Blocks for a second at most; one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

struct sd_bus;

namespace muster::collector {

class SdbusFailedUnits {
 public:
  // Nothing: there is no systemd, or it does not answer now.
  [[nodiscard]] std::optional<std::uint32_t> count();

 private:
  struct Closer {
    void operator()(sd_bus* bus) const;
  };
  std::unique_ptr<sd_bus, Closer> bus_;  // null: the next question connects
};

}  // namespace muster::collector
