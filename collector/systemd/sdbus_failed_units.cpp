#include "collector/systemd/sdbus_failed_units.h"

#include <utility>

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

// The units that muster makes for its instances are left out, because their workloads have alerts.
std::optional<std::set<std::string>> SdbusFailedUnits::names() {
  sd_bus_message* reply = nullptr;
  if (sd_bus_call_method(bus_.get(), "org.freedesktop.systemd1", kSystemdManagerPath,
                         kSystemdManager, "ListUnitsFiltered", nullptr, &reply, "as", 1,
                         "failed") < 0)
    return std::nullopt;
  const std::unique_ptr<sd_bus_message, sd_bus_message* (*)(sd_bus_message*)> owner(
      reply, sd_bus_message_unref);
  if (sd_bus_message_enter_container(reply, 'a', "(ssssssouso)") < 0) return std::nullopt;
  std::set<std::string> all;
  const char* name = nullptr;
  while (sd_bus_message_read(reply, "(ssssssouso)", &name, nullptr, nullptr, nullptr, nullptr,
                             nullptr, nullptr, nullptr, nullptr, nullptr) > 0) {
    if (!std::string_view(name).starts_with("muster-")) all.emplace(name);
  }
  return all;
}

Families SdbusFailedUnits::families() {
  const std::optional<std::uint32_t> number = count();
  if (!number) return {};
  Families all{
      {"node_systemd_units", "", MetricType::Gauge, {{{{"state", "failed"}}, double(*number)}}}};
  std::optional<std::set<std::string>> now = *number == 0 ? std::set<std::string>() : names();
  if (!now) return all;
  std::set<std::string> shown = std::exchange(failed_, std::move(*now));
  shown.insert(failed_.begin(), failed_.end());
  Family& states = all.emplace_back(Family{"node_systemd_unit_state", "", MetricType::Gauge, {}});
  for (const std::string& name : shown)
    states.samples.push_back(
        {{{"name", name}, {"state", "failed"}}, failed_.contains(name) ? 1.0 : 0.0});
  return all;
}

}  // namespace muster::collector
