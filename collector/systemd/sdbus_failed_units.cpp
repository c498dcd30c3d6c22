#include "collector/systemd/sdbus_failed_units.h"

#include <systemd/sd-bus.h>

#include "base/io/sdbus_systemd.h"

namespace muster::collector {
namespace {

constexpr std::uint64_t kBusTimeoutMicros = 1'000'000;

// sd_bus_call() ignores its timeout during the handshake, and would wait 25 s for a silent bus.
bool await_bus_handshake(sd_bus* bus) {
  while (sd_bus_is_ready(bus) == 0) {
    const int done = sd_bus_process(bus, nullptr);
    if (done < 0 || (done == 0 && sd_bus_wait(bus, kBusTimeoutMicros) <= 0)) return false;
  }
  return sd_bus_is_ready(bus) > 0;
}

}  // namespace

void SdbusFailedUnits::Closer::operator()(sd_bus* bus) const { sd_bus_close_unref(bus); }

std::optional<std::uint32_t> SdbusFailedUnits::count() {
  if (!bus_) {
    sd_bus* opened = nullptr;
    if (!runs_systemd() || sd_bus_open_system(&opened) < 0) return std::nullopt;
    bus_.reset(opened);
  }
  std::uint32_t failed = 0;
  if (await_bus_handshake(bus_.get()) &&
      sd_bus_set_method_call_timeout(bus_.get(), kBusTimeoutMicros) >= 0 &&
      sd_bus_get_property_trivial(bus_.get(), "org.freedesktop.systemd1", kSystemdManagerPath,
                                  kSystemdManager, "NFailedUnits", nullptr, 'u', &failed) >= 0) {
    while (sd_bus_process(bus_.get(), nullptr) > 0) {  // drain unread messages, or they pile up
    }
    return failed;
  }
  bus_.reset();
  return std::nullopt;
}

}  // namespace muster::collector
