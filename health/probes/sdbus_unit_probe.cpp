// The `unit` probe, and the restart of a unit. Each calls systemd on its own D-Bus connection.
#include <algorithm>
#include <cstdlib>
#include <memory>

#include <systemd/sd-bus.h>

#include "base/io/sdbus_systemd.h"
#include "health/probes/posix_blocking_probes.h"

namespace muster::health {
namespace {

using Bus = std::unique_ptr<sd_bus, sd_bus* (*)(sd_bus*)>;

constexpr const char* kSystemdName = "org.freedesktop.systemd1";
constexpr const char* kUnitInterface = "org.freedesktop.systemd1.Unit";
constexpr const char* kServiceInterface = "org.freedesktop.systemd1.Service";

class BusError {
 public:
  BusError() = default;
  BusError(const BusError&) = delete;
  BusError& operator=(const BusError&) = delete;
  ~BusError() { sd_bus_error_free(&error_); }
  sd_bus_error* get() { return &error_; }
  [[nodiscard]] std::string text(int status) const {
    return error_.message != nullptr ? error_.message : errno_text(-status);
  }

 private:
  sd_bus_error error_{};
};

Result<Bus> open_bus(const ProbeDeadline& deadline) {
  sd_bus* opened = nullptr;
  const int status = sd_bus_open_system(&opened);
  if (status < 0) return fail(Code::Internal, "cannot ask systemd: " + errno_text(-status));
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(deadline.left()).count();
  sd_bus_set_method_call_timeout(opened, static_cast<std::uint64_t>(std::max<std::int64_t>(us, 1)));
  return Bus(opened, sd_bus_close_unref);
}

Result<std::string> unit_property(const Bus& bus, const std::string& unit, const char* name,
                                  const char* interface = kUnitInterface) {
  BusError error;
  char* value = nullptr;
  const int status = sd_bus_get_property_string(bus.get(), kSystemdName, unit_path(unit).c_str(),
                                                interface, name, error.get(), &value);
  if (status < 0) return fail(Code::Internal, "cannot ask systemd: " + error.text(status));
  const std::unique_ptr<char, void (*)(void*)> owner(value, std::free);
  return std::string(value);
}

// Returns nothing if the unit has no such property, as a unit of another type.
template <class Number>
std::optional<Number> unit_number(const Bus& bus, const std::string& unit, const char* interface,
                                  const char* name) {
  Number value = 0;
  const char type = sizeof(Number) == sizeof(std::uint64_t) ? 't' : 'u';
  if (sd_bus_get_property_trivial(bus.get(), kSystemdName, unit_path(unit).c_str(), interface, name,
                                  nullptr, type, &value) < 0)
    return std::nullopt;
  return value;
}

// While a unit is activating, its own TimeoutStartSec= decides.
bool is_starting(const Bus& bus, const UnitRestart& order) {
  const std::string active = unit_property(bus, order.unit, "ActiveState").value_or("");
  if (active == "activating")
    return unit_property(bus, order.unit, "SubState").value_or("") != "auto-restart";
  const auto started =
      unit_number<std::uint64_t>(bus, order.unit, kUnitInterface, "InactiveExitTimestampMonotonic");
  const Duration now = std::chrono::steady_clock::now().time_since_epoch();
  return active == "active" && started &&
         now - std::chrono::microseconds(*started) < order.start_time;
}

// A unit that only groups others, such as Debian's postfix.service, stays active when they fail.
std::string failed_part_of(const Bus& bus, const std::string& unit) {
  char** parts = nullptr;
  if (unit_property(bus, unit, "SubState").value_or("") != "exited" ||
      sd_bus_get_property_strv(bus.get(), kSystemdName, unit_path(unit).c_str(), kUnitInterface,
                               "ConsistsOf", nullptr, &parts) < 0)
    return "";
  const std::unique_ptr<char*, void (*)(void*)> list(parts, std::free);
  const std::string own = unit.substr(0, unit.rfind('.')) + "@";
  std::string found;
  for (; parts != nullptr && *parts != nullptr; ++parts) {
    const std::unique_ptr<char, void (*)(void*)> part(*parts, std::free);
    if (std::string_view(part.get()).starts_with(own) &&
        unit_property(bus, part.get(), "ActiveState").value_or("") == "failed")
      found = part.get();
  }
  return found;
}

// On the monotonic clock, in microseconds; 0 if the service was never reloaded.
std::uint64_t last_reload_of(const Bus& bus, const std::string& unit) {
  sd_bus_message* reply = nullptr;
  if (sd_bus_get_property(bus.get(), kSystemdName, unit_path(unit).c_str(), kServiceInterface,
                          "ExecReload", nullptr, &reply, "a(sasbttttuii)") < 0)
    return 0;
  const std::unique_ptr<sd_bus_message, sd_bus_message* (*)(sd_bus_message*)> owner(
      reply, sd_bus_message_unref);
  std::uint64_t last = 0;
  if (sd_bus_message_enter_container(reply, 'a', "(sasbttttuii)") < 0) return 0;
  while (sd_bus_message_enter_container(reply, 'r', "sasbttttuii") > 0) {
    std::uint64_t exited = 0;
    if (sd_bus_message_skip(reply, "sasbttt") < 0 || sd_bus_message_read(reply, "t", &exited) < 0 ||
        sd_bus_message_skip(reply, "uii") < 0 || sd_bus_message_exit_container(reply) < 0)
      break;
    last = std::max(last, exited);
  }
  return last;
}

// The unit of an init script stays active when its daemon exits. A script that starts no daemon has
// been in that state ever since it became active, or was reloaded.
bool has_lost_its_daemon(const Bus& bus, const std::string& unit) {
  if (unit_property(bus, unit, "SubState").value_or("") != "exited" ||
      unit_property(bus, unit, "Type", kServiceInterface).value_or("") != "forking")
    return false;
  const auto time_of = [&](const char* name) {
    return unit_number<std::uint64_t>(bus, unit, kUnitInterface, name).value_or(0);
  };
  constexpr std::uint64_t kReloadEndsWithinMicros = 1'000'000;
  const std::uint64_t changed = time_of("StateChangeTimestampMonotonic");
  return changed > time_of("ActiveEnterTimestampMonotonic") &&
         changed > last_reload_of(bus, unit) + kReloadEndsWithinMicros;
}

ProbeResult judge_unit(const Bus& bus, const std::string& unit) {
  const Result<std::string> active = unit_property(bus, unit, "ActiveState");
  if (!active) return not_run(active.error().text);
  if (const std::string part = *active == "active" ? failed_part_of(bus, unit) : ""; !part.empty())
    return failed("its part " + part + " has failed");
  if (*active == "active" && has_lost_its_daemon(bus, unit)) return failed("its daemon has exited");
  if (*active == "active" || *active == "reloading" || *active == "refreshing")
    return {CheckState::Passing, "it is active"};
  const Result<std::string> load = unit_property(bus, unit, "LoadState");
  if (!load) return not_run(load.error().text);
  if (*load == "not-found") return failed("there is no such unit");
  return failed("it is " + *active + (*load == "loaded" ? "" : " (" + *load + ")"));
}

}  // namespace

ProbeResult probe_unit(const ProbeOrder& order, const ProbeDeadline& deadline) {
  const std::string& unit = options_of(order.probe).name;
  const Result<Bus> bus = open_bus(deadline);
  if (!bus) return not_run(bus.error().text);
  ProbeResult result = judge_unit(*bus, unit);
  if (result.state != CheckState::Unknown)
    result.restarts = unit_number<std::uint32_t>(*bus, unit, kServiceInterface, "NRestarts");
  return result;
}

Result<bool> unit_runs(const std::string& unit, const ProbeDeadline& deadline) {
  return open_bus(deadline)
      .and_then([&](const Bus& bus) { return unit_property(bus, unit, "ActiveState"); })
      .map([](const std::string& active) {
        return active != "inactive" && active != "failed" && active != "deactivating";
      });
}

Status restart_unit(const UnitRestart& order, const ProbeDeadline& deadline) {
  const std::string& unit = order.unit;
  const Result<Bus> bus = open_bus(deadline);
  if (!bus) return tl::unexpected(bus.error());
  if (is_starting(*bus, order)) return fail(Code::Conflict, "it is still starting");
  if (order.only_if_dead && judge_unit(*bus, unit).state != CheckState::Failing)
    return fail(Code::Conflict, "it runs, and it is not this node's turn");
  // The result is ignored: the call fails for a unit that is not loaded, which has no failure to
  // reset.
  sd_bus_call_method(bus->get(), kSystemdName, kSystemdManagerPath, kSystemdManager,
                     "ResetFailedUnit", nullptr, nullptr, "s", unit.c_str());
  BusError error;
  const int status =
      sd_bus_call_method(bus->get(), kSystemdName, kSystemdManagerPath, kSystemdManager,
                         "RestartUnit", error.get(), nullptr, "ss", unit.c_str(), "replace");
  if (status < 0) return fail(Code::Internal, error.text(status));
  return {};
}

}  // namespace muster::health
