#include "workloads/systemd/sdbus_unit_stops.h"

#include <csignal>
#include <utility>

#include <systemd/sd-bus.h>

namespace muster::workloads {

void UnitStops::request_stop(const std::string& unit) {
  const Status stop = systemd_->call(
      kSystemdManagerPath, kSystemdManager, "StopUnit",
      [&](sd_bus_message* to) { return sd_bus_message_append(to, "ss", unit.c_str(), "replace"); },
      [this, unit](sd_bus_message* answer) {
        const auto error = error_of(answer);
        if (error && error->code != Code::NotFound)
          units_[unit] = StopState::Refused;  // never done()
      });
  const Status kill = systemd_->call(
      kSystemdManagerPath, kSystemdManager, "KillUnit",
      [&](sd_bus_message* to) {
        return sd_bus_message_append(to, "ssi", unit.c_str(), "all", SIGKILL);
      },
      [this, unit](sd_bus_message* /*answer*/) {  // fails if the unit has no processes left
        const auto found = units_.find(unit);
        if (found != units_.end() && found->second == StopState::Requested)
          found->second = StopState::Done;
      });
  if (!stop || !kill) systemd_->fail_with("cannot ask systemd");
}

void UnitStops::advance(const std::set<std::string>& units) {
  std::erase_if(units_, [&](const auto& one) { return !units.contains(one.first); });
  if (units.empty()) return systemd_.reset();
  for (const std::string& unit : units) units_.try_emplace(unit, StopState::Pending);
  if (!systemd_) {
    connected_ = false;
    auto opened = SdbusSystemd::open([this] { connected_ = true; });
    if (!opened) return;
    systemd_ = std::move(*opened);
  }
  for (Result<bool> more = true; *more;) {
    for (auto& [unit, state] : units_) {
      if (!connected_ || state != StopState::Pending) continue;
      state = StopState::Requested;
      request_stop(unit);
    }
    more = systemd_->process();
    if (more) continue;
    std::erase_if(units_, [](const auto& one) { return one.second != StopState::Done; });
    return systemd_.reset();
  }
}

bool UnitStops::done(const std::string& unit) const {
  const auto found = units_.find(unit);
  return found != units_.end() && found->second == StopState::Done;
}

std::pair<int, short> UnitStops::poll_target() const {
  if (!systemd_) return {-1, 0};
  return {systemd_->descriptor(), static_cast<short>(systemd_->events())};
}

}  // namespace muster::workloads
