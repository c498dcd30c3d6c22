// Watches the exclusive units that must not run on this node, and decides which of them to stop.
//
// A core; owned by UnitInstances, which passes on what systemd says about units that are not
// instances. A unit that runs is a "stray".
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/events.h"
#include "agent/runtime/units/unit_state.h"
#include "base/model/rpc.h"

namespace muster::agent {

class StrayUnits {
 public:
  // Returns the units whose state must be read.
  [[nodiscard]] std::vector<std::string> watch(const std::vector<rpc::ExclusiveUnit>& units);
  [[nodiscard]] std::vector<std::string> names() const;
  // The state into which systemd's reports are written; null if the unit is not watched.
  [[nodiscard]] UnitState* state_of(const std::string& unit);
  [[nodiscard]] static bool runs(const UnitState& state);
  // Call after the state of a watched unit has changed. Returns a line for the log if the unit must
  // be stopped now; empty otherwise.
  [[nodiscard]] std::string judge(const std::string& unit);
  void on_instance(const std::string& unit);  // the unit is an instance from now on
  void on_lost();                             // orders to stop may have been lost
  [[nodiscard]] std::optional<ComponentChanged> take_change();

 private:
  struct Watched {
    rpc::ExclusiveUnit rule;
    UnitState state{};
    std::string trouble{};                         // empty unless it is a stray
    std::optional<std::uint64_t> stopped_start{};  // UnitState::started_at of the last stop
  };

  std::map<std::string, Watched> watched_;
  std::string reported_;
  bool has_changed_ = false;
};

}  // namespace muster::agent
