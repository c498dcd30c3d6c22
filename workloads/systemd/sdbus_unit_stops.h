// Kills systemd units in such a way that Restart= does not start them again.
//
// A driver (base/io/sdbus_systemd); one thread, and nothing blocks. systemd does not restart a unit
// after StopUnit, but would wait for its TimeoutStopSec=. StopUnit is therefore followed by
// KillUnit.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/io/sdbus_systemd.h"

namespace muster::workloads {

class UnitStops {
 public:
  // Makes progress on stopping `units`, and forgets all others. Call it until each unit is done().
  void advance(const std::set<std::string>& units);
  // True if systemd has accepted both requests, or does not know the unit.
  [[nodiscard]] bool done(const std::string& unit) const;
  // What to poll(2) for before the next advance(): a descriptor or -1, and the events.
  [[nodiscard]] std::pair<int, short> poll_target() const;

 private:
  enum class StopState { Pending, Requested, Refused, Done };
  void request_stop(const std::string& unit);

  std::map<std::string, StopState> units_;
  std::unique_ptr<SdbusSystemd> systemd_;  // null while disconnected
  bool connected_ = false;
};

}  // namespace muster::workloads
