#include "collector/systemd/sdbus_failed_units.h"

#include <systemd/sd-bus.h>

#include "base/io/sdbus_systemd.h"

namespace muster::collector {
namespace {

constexpr std::uint64_t kPatienceMicros = 1'000'000;

// sd_bus_call() would wait for a bus that does not greet for 25 s, whatever it is told.
bool greeted(sd_bus* bus) {
  while (sd_bus_is_ready(bus) == 0) {
    const int done = sd_bus_process(bus, nullptr);
    if (done < 0 || (done == 0 && sd_bus_wait(bus, kPatienceMicros) <= 0)) return false;
  }
  return sd_bus_is_ready(bus) > 0;
}

}  // namespace

void SdbusFailedUnits::Closer::operator()(sd_bus* bus) const { sd_bus_close_unref(bus); }

std::optional<std::uint32_t> SdbusFailedUnits::count() {
  if (!bus_) {
    sd_bus* made = nullptr;
    if (!runs_systemd() || sd_bus_open_system(&made) < 0) return std::nullopt;
    bus_.reset(made);
  }
  std::uint32_t failed = 0;
  if (greeted(bus_.get()) && sd_bus_set_method_call_timeout(bus_.get(), kPatienceMicros) >= 0 &&
      sd_bus_get_property_trivial(bus_.get(), "org.freedesktop.systemd1", kSystemdManagerPath,
                                  kSystemdManager, "NFailedUnits", nullptr, 'u', &failed) >= 0) {
    while (sd_bus_process(bus_.get(), nullptr) > 0) {  // what else has come would pile up
    }
    return failed;
  }
  bus_.reset();
  return std::nullopt;
}

}  // namespace muster::collector
