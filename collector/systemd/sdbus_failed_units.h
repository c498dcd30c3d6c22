// Reads which systemd units have failed on this machine.
//
// Driver (libsystemd's sd-bus). It is for callers that do not collect all units, and reads one
// property while none has failed. Each call to systemd blocks for at most a second; one thread at a
// time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/sample.h"

struct sd_bus;

namespace muster::collector {

class SdbusFailedUnits {
 public:
  // Returns the samples of node_systemd_units and node_systemd_unit_state for the state "failed". A
  // unit that has just recovered has the value 0. Empty if no systemd answers.
  [[nodiscard]] Families families();

 private:
  [[nodiscard]] std::optional<std::uint32_t> count();
  [[nodiscard]] std::optional<std::set<std::string>> names();

  struct Closer {
    void operator()(sd_bus* bus) const;
  };
  std::unique_ptr<sd_bus, Closer> bus_;  // null until the next count() connects
  std::set<std::string> failed_;
};

}  // namespace muster::collector
