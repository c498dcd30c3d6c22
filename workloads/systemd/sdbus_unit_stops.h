// How is a unit killed so that its Restart= does not bring it back?
//
// A driver (base/io/sdbus_systemd); one thread, and nothing waits. systemd restarts no unit that it
// is told to stop, but would give it its TimeoutStopSec=: so it is told to stop it, then to kill
// it.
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
  // Goes on with these and with no others; again and again, until each is done().
  void pursue(const std::set<std::string>& units);
  // systemd has taken both orders, or knows no such unit.
  [[nodiscard]] bool done(const std::string& unit) const;
  // Before the next pursue(): a descriptor or -1, and events of poll(2).
  [[nodiscard]] std::pair<int, short> awaited() const;

 private:
  enum class Told { Not, Asked, Refused, Done };
  void ask(const std::string& unit);

  std::map<std::string, Told> units_;
  std::unique_ptr<SdbusSystemd> systemd_;  // null: there is no connection
  bool connected_ = false;
};

}  // namespace muster::workloads
