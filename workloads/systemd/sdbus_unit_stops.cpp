#include "workloads/systemd/sdbus_unit_stops.h"

#include <csignal>
#include <utility>

#include <systemd/sd-bus.h>

namespace muster::workloads {

void UnitStops::ask(const std::string& unit) {
  const Status stop = systemd_->call(
      kSystemdManagerPath, kSystemdManager, "StopUnit",
      [&](sd_bus_message* to) { return sd_bus_message_append(to, "ss", unit.c_str(), "replace"); },
      [this, unit](sd_bus_message* answer) {
        const auto error = error_of(answer);
        if (error && error->code != Code::NotFound) units_[unit] = Told::Refused;  // never done()
      });
  const Status kill = systemd_->call(
      kSystemdManagerPath, kSystemdManager, "KillUnit",
      [&](sd_bus_message* to) {
        return sd_bus_message_append(to, "ssi", unit.c_str(), "all", SIGKILL);
      },
      [this, unit](sd_bus_message* /*answer*/) {  // an error too, where nothing is left of it
        const auto found = units_.find(unit);
        if (found != units_.end() && found->second == Told::Asked) found->second = Told::Done;
      });
  if (!stop || !kill) systemd_->fail_with("cannot ask systemd");
}

void UnitStops::pursue(const std::set<std::string>& units) {
  std::erase_if(units_, [&](const auto& one) { return !units.contains(one.first); });
  if (units.empty()) return systemd_.reset();
  for (const std::string& unit : units) units_.try_emplace(unit, Told::Not);
  if (!systemd_) {
    connected_ = false;
    auto opened = SdbusSystemd::open([this] { connected_ = true; });
    if (!opened) return;
    systemd_ = std::move(*opened);
  }
  for (Result<bool> more = true; *more;) {
    for (auto& [unit, told] : units_) {
      if (!connected_ || told != Told::Not) continue;
      told = Told::Asked;
      ask(unit);
    }
    more = systemd_->process();
    if (more) continue;
    std::erase_if(units_, [](const auto& one) { return one.second != Told::Done; });
    return systemd_.reset();
  }
}

bool UnitStops::done(const std::string& unit) const {
  const auto found = units_.find(unit);
  return found != units_.end() && found->second == Told::Done;
}

std::pair<int, short> UnitStops::awaited() const {
  if (!systemd_) return {-1, 0};
  return {systemd_->descriptor(), static_cast<short>(systemd_->events())};
}

}  // namespace muster::workloads
