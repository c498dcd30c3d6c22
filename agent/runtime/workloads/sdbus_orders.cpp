#include "agent/runtime/workloads/sdbus_orders.h"

#include <array>
#include <csignal>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include <systemd/sd-bus.h>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/sdbus_command.h"
#include "base/overloaded.h"

namespace muster::agent {
namespace {

constexpr const char* kProperties = "org.freedesktop.DBus.Properties";
constexpr const char* kUnit = "org.freedesktop.systemd1.Unit";
constexpr const char* kService = "org.freedesktop.systemd1.Service";

struct Text {
  std::string_view name;
  std::string UnitState::*into;
};
constexpr std::array kTexts{Text{"Id", &UnitState::id},
                            Text{"LoadState", &UnitState::load},
                            Text{"ActiveState", &UnitState::active},
                            Text{"SubState", &UnitState::sub},
                            Text{"UnitFileState", &UnitState::file},
                            Text{"Restart", &UnitState::restart},
                            Text{"Result", &UnitState::result}};

struct Number {
  std::string_view name;
  const char* type;  // of the bus, 32 bits: u, i, b, or a structure that begins with one
  std::uint64_t UnitState::*into;
};
constexpr std::array kNumbers{Number{"ConditionResult", "b", &UnitState::condition},
                              Number{"RefuseManualStop", "b", &UnitState::unstoppable},
                              Number{"Job", "(uo)", &UnitState::job},
                              Number{"MainPID", "u", &UnitState::main_pid},
                              Number{"NRestarts", "u", &UnitState::restarts},
                              Number{"ExecMainCode", "i", &UnitState::exit_code},
                              Number{"ExecMainStatus", "i", &UnitState::exit_status}};

// The value of one property; false: the message is not as systemd writes it.
bool read_value(sd_bus_message* message, std::string_view name, UnitState& state) {
  const char* text = nullptr;
  for (const Text& one : kTexts) {
    if (one.name != name) continue;
    if (sd_bus_message_read(message, "v", "s", &text) <= 0) return false;
    state.*one.into = text;
    return true;
  }
  std::uint32_t number = 0;
  for (const Number& one : kNumbers) {
    if (one.name != name) continue;
    const int got = one.type[0] == '(' ? sd_bus_message_read(message, "v", one.type, &number, &text)
                                       : sd_bus_message_read(message, "v", one.type, &number);
    state.*one.into = number;
    return got > 0;
  }
  if (name == "ConditionTimestampMonotonic") {
    return sd_bus_message_read(message, "v", "t", &state.tried_at) > 0;
  }
  if (name != "LoadError") return sd_bus_message_skip(message, "v") > 0;
  const char* error = nullptr;
  if (sd_bus_message_read(message, "v", "(ss)", &error, &text) <= 0) return false;
  state.load_error = text;
  return true;
}

// What follows in the message; false: likewise.
bool read_properties(sd_bus_message* message, UnitState& state) {
  if (sd_bus_message_enter_container(message, 'a', "{sv}") <= 0) return false;
  int more = 0;
  while ((more = sd_bus_message_enter_container(message, 'e', "sv")) > 0) {
    const char* name = nullptr;
    if (sd_bus_message_read(message, "s", &name) <= 0) return false;
    if (!read_value(message, name, state)) return false;
    if (sd_bus_message_exit_container(message) < 0) return false;
  }
  return more == 0 && sd_bus_message_exit_container(message) >= 0;
}

// systemd tells the service's properties first, then the unit's, and means both together.
void on_changed(UnitInstances& copies, sd_bus_message* message, bool last) {
  const std::string unit = unit_at(sd_bus_message_get_path(message));
  UnitState* const state = copies.signalled(unit);
  const char* interface = nullptr;
  if (state == nullptr || sd_bus_message_read(message, "s", &interface) <= 0) return;
  if (read_properties(message, *state) && last) copies.on_signalled(unit);
}

// And neither the bus nor the library in its place.
bool is_from_systemd(sd_bus_message* answer) {
  const char* const sender = sd_bus_message_get_sender(answer);
  return sender != nullptr && *sender == ':';
}

// Of a service with a setting that is no UTF-8 systemd cannot tell all. Its state as a unit comes
// last, so that no signal which has come meanwhile is newer than that.
void read_piecemeal(SdbusSystemd& systemd, UnitInstances& copies, const std::string& unit) {
  const auto state = std::make_shared<UnitState>();
  const auto ask = [&](const char* property, SdbusSystemd::Heard answered) {
    const Status sent = systemd.call(
        unit_path(unit).c_str(), kProperties, property != nullptr ? "Get" : "GetAll",
        [&](sd_bus_message* message) {
          return property != nullptr ? sd_bus_message_append(message, "ss", kService, property)
                                     : sd_bus_message_append(message, "s", kUnit);
        },
        std::move(answered));
    if (!sent) systemd.fail_with(sent.error().text);
  };
  const auto whole = std::make_shared<bool>(true);
  for (const char* name :
       {"Restart", "Result", "MainPID", "NRestarts", "ExecMainCode", "ExecMainStatus"}) {
    ask(name, [=](sd_bus_message* answer) {
      *whole = *whole && !error_of(answer) && read_value(answer, name, *state);
    });
  }
  ask(nullptr, [&systemd, &copies, unit, state, whole](sd_bus_message* answer) {
    const auto error = error_of(answer);
    if (!error && *whole && read_properties(answer, *state)) return copies.on_read(unit, *state);
    const std::string why = "systemd cannot report on " + unit + (error ? ": " + error->text : "");
    if (!error || !is_from_systemd(answer) || !copies.on_unreadable(unit, why))
      systemd.fail_with(why);
  });
}

// In one answer, as the signals that come before and after it mean both parts together.
void read_unit(SdbusSystemd& systemd, UnitInstances& copies, const std::string& unit) {
  const auto answered = [&systemd, &copies, unit](sd_bus_message* answer) {
    const auto error = error_of(answer);
    if (error && is_from_systemd(answer)) return read_piecemeal(systemd, copies, unit);
    // Whatever else is wrong, it says nothing of the unit: the next connection asks again.
    if (error) return systemd.fail_with("cannot read " + unit + ": " + error->text);
    UnitState state;
    if (read_properties(answer, state)) return copies.on_read(unit, state);
    systemd.fail_with("cannot read " + unit + ": systemd's answer is of no known form");
  };
  const Status sent = systemd.call(
      unit_path(unit).c_str(), kProperties, "GetAll",
      [](sd_bus_message* message) { return sd_bus_message_append(message, "s", ""); }, answered);
  if (!sent) systemd.fail_with(sent.error().text);
}

// Of the manager, about a unit; the rest of its arguments are strings.
void ask_manager(SdbusSystemd& systemd, const char* member, const std::string& unit,
                 const char* mode, SdbusSystemd::Heard answered) {
  const Status sent = systemd.call(
      kSystemdManagerPath, kSystemdManager, member,
      [&](sd_bus_message* message) {
        const int done = sd_bus_message_append(message, "s", unit.c_str());
        return done < 0 || mode == nullptr ? done : sd_bus_message_append(message, "s", mode);
      },
      std::move(answered));
  if (!sent) systemd.fail_with(sent.error().text);
}

// Whether the bus or the library answers because systemd has not: what was asked may have been
// done or not. Then the connection is given up, and the next one reads what came of it.
bool unanswered(SdbusSystemd& systemd, sd_bus_message* answer) {
  const auto error = error_of(answer);
  if (!error || error->code != Code::Internal || is_from_systemd(answer)) return false;
  systemd.fail_with("systemd did not answer: " + error->text);
  return true;
}

SdbusSystemd::Heard queued(SdbusSystemd& systemd, UnitInstances& copies, const std::string& unit) {
  return [&systemd, &copies, unit](sd_bus_message* answer) {
    if (unanswered(systemd, answer)) return;
    if (auto error = error_of(answer)) {
      return copies.on_queued(unit, tl::unexpected<Error>(std::move(*error)));
    }
    const char* job = "";
    if (sd_bus_message_read(answer, "o", &job) > 0) copies.on_queued(unit, std::string(job));
  };
}

// StartProcess::not_after.
bool refused_as_late(UnitInstances& copies, const std::string& unit, Instant not_after) {
  if (control_now() <= not_after) return false;
  copies.on_queued(unit, fail(Code::Timeout, "its lease has run out meanwhile"));
  return true;
}

void on_not_stopped(UnitInstances& copies, const std::string& unit, sd_bus_message* answer) {
  const auto error = error_of(answer);
  if (!error) return;
  if (error->code != Code::NotFound) {
    say(Level::Warning, "systemd does not stop " + unit + ": " + error->text);
  }
  copies.on_unstoppable(unit);
}

}  // namespace

void hear_of_units(SdbusSystemd& systemd, UnitInstances& copies) {
  for (const char* interface : {kService, kUnit}) {
    systemd.hear("interface='" + std::string(kProperties) +
                     "',member='PropertiesChanged',path_namespace='" + kSystemdManagerPath +
                     "/unit',arg0='" + interface + "'",
                 [&copies, last = interface == kUnit](sd_bus_message* message) {
                   on_changed(copies, message, last);
                 });
  }
  const std::string manager = "interface='" + std::string(kSystemdManager) + "',member=";
  systemd.hear(manager + "'JobRemoved'", [&copies](sd_bus_message* message) {
    std::uint32_t id = 0;
    const char *job = nullptr, *unit = nullptr, *result = nullptr;
    if (sd_bus_message_read(message, "uoss", &id, &job, &unit, &result) <= 0) return;
    copies.on_job_ended(job, result);
  });
  // When a reload begins and when it ends: the signal of the end has been seen to be missing, and
  // what is asked in between is answered after it.
  systemd.hear(manager + "'Reloading'", [&copies](sd_bus_message*) { copies.on_reloaded(); });
  copies.on_connected();
}

void carry_out(SdbusSystemd& systemd, UnitInstances& copies, const Surroundings& around,
               const UnitOrder& order) {
  std::visit(Overloaded{
                 [&](const ReadUnit& read) { read_unit(systemd, copies, read.unit); },
                 [&](const StartUnit& start) {
                   if (refused_as_late(copies, start.unit, start.not_after)) return;
                   ask_manager(systemd, "StartUnit", start.unit, "replace",
                               queued(systemd, copies, start.unit));
                 },
                 [&](const StartCommand& start) {
                   if (refused_as_late(copies, start.unit, start.order.not_after)) return;
                   const Status sent = systemd.call(
                       kSystemdManagerPath, kSystemdManager, "StartTransientUnit",
                       [&](sd_bus_message* message) {
                         return append_command(message, start.unit, start.order, around);
                       },
                       queued(systemd, copies, start.unit));
                   if (!sent) copies.on_queued(start.unit, tl::unexpected<Error>(sent.error()));
                 },
                 [&](const StopUnit& stop) {
                   ask_manager(systemd, "StopUnit", stop.unit, "replace",
                               [&systemd, &copies, unit = stop.unit](sd_bus_message* answer) {
                                 if (!unanswered(systemd, answer))
                                   on_not_stopped(copies, unit, answer);
                               });
                 },
                 [&](const KillUnit& kill) {
                   const Status sent =
                       systemd.call(kSystemdManagerPath, kSystemdManager, "KillUnit",
                                    [&](sd_bus_message* message) {
                                      return sd_bus_message_append(
                                          message, "ssi", kill.unit.c_str(), "all", SIGKILL);
                                    },
                                    {});
                   if (!sent) systemd.fail_with(sent.error().text);
                 },
                 [&](const ForgetFailure& forget) {
                   ask_manager(systemd, "ResetFailedUnit", forget.unit, nullptr, {});
                 },
             },
             order);
}

}  // namespace muster::agent
