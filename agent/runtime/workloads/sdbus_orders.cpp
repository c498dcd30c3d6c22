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
  const char* type;  // D-Bus type; in kNumbers u, i, b, or a structure that begins with one
  std::uint64_t UnitState::*into;
};
constexpr std::array kNumbers{Number{"ConditionResult", "b", &UnitState::condition},
                              Number{"RefuseManualStop", "b", &UnitState::unstoppable},
                              Number{"Job", "(uo)", &UnitState::job},
                              Number{"MainPID", "u", &UnitState::main_pid},
                              Number{"NRestarts", "u", &UnitState::restarts},
                              Number{"ExecMainCode", "i", &UnitState::exit_code},
                              Number{"ExecMainStatus", "i", &UnitState::exit_status}};

constexpr std::array kTimes{Number{"ConditionTimestampMonotonic", "t", &UnitState::tried_at},
                            Number{"InactiveExitTimestamp", "t", &UnitState::started_at},
                            Number{"ActiveEnterTimestampMonotonic", "t", &UnitState::active_from},
                            Number{"ActiveExitTimestampMonotonic", "t", &UnitState::active_until},
                            Number{"TimeoutStopUSec", "t", &UnitState::stop_timeout}};

// Reads a list of strings. Returns false if the message is malformed.
bool read_first_of_list(sd_bus_message* message, std::string_view prefix, std::string& first) {
  if (sd_bus_message_enter_container(message, 'v', "as") <= 0 ||
      sd_bus_message_enter_container(message, 'a', "s") <= 0)
    return false;
  first.clear();
  for (const char* one = nullptr; sd_bus_message_read(message, "s", &one) > 0;) {
    if (std::string_view(one).starts_with(prefix) && (first.empty() || one < first)) first = one;
  }
  if (sd_bus_message_exit_container(message) < 0) return false;
  return sd_bus_message_exit_container(message) >= 0;
}

// Reads the value of one property. Returns false if the message is malformed.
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
  for (const Number& one : kTimes) {
    if (one.name == name)
      return sd_bus_message_read(message, "v", one.type, &(state.*one.into)) > 0;
  }
  if (name == "BindsTo") return read_first_of_list(message, "", state.bound_to);
  if (name == "ConsistsOf")  // systemd lists Id first
    return read_first_of_list(message, state.id.substr(0, state.id.rfind('.')) + "@", state.part);
  if (name != "LoadError") return sd_bus_message_skip(message, "v") > 0;
  const char* error = nullptr;
  if (sd_bus_message_read(message, "v", "(ss)", &error, &text) <= 0) return false;
  state.load_error = text;
  return true;
}

// Reads the properties that come next in the message. Returns false if it is malformed.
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

// systemd signals the service's properties first, then the unit's. Both form one update.
void on_changed(UnitInstances& instances, sd_bus_message* message, bool last) {
  const std::string unit = unit_at(sd_bus_message_get_path(message));
  UnitState* const state = instances.signalled(unit);
  const char* interface = nullptr;
  if (state == nullptr || sd_bus_message_read(message, "s", &interface) <= 0) return;
  if (read_properties(message, *state) && last) instances.on_signalled(unit);
}

// Whether systemd itself sent the answer, and not the bus or the library on its behalf.
bool is_from_systemd(sd_bus_message* answer) {
  const char* const sender = sd_bus_message_get_sender(answer);
  return sender != nullptr && *sender == ':';
}

// systemd cannot return all properties of a service that has a setting which is not UTF-8. The
// unit's state is read last, so that no signal received in the meantime is newer.
void read_in_parts(SdbusSystemd& systemd, UnitInstances& instances, const std::string& unit) {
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
  for (const char* name : {"Restart", "Result", "MainPID", "NRestarts", "ExecMainCode",
                           "ExecMainStatus", "TimeoutStopUSec"}) {
    ask(name, [=](sd_bus_message* answer) {
      *whole = *whole && !error_of(answer) && read_value(answer, name, *state);
    });
  }
  ask(nullptr, [&systemd, &instances, unit, state, whole](sd_bus_message* answer) {
    const auto error = error_of(answer);
    if (!error && *whole && read_properties(answer, *state)) return instances.on_read(unit, *state);
    const std::string why = "systemd cannot report on " + unit + (error ? ": " + error->text : "");
    if (!error || !is_from_systemd(answer) || !instances.on_unreadable(unit, why))
      systemd.fail_with(why);
  });
}

// Reads the service's and the unit's properties in one call, because signals also update both
// together.
void read_unit(SdbusSystemd& systemd, UnitInstances& instances, const std::string& unit) {
  const auto answered = [&systemd, &instances, unit](sd_bus_message* answer) {
    const auto error = error_of(answer);
    if (error && is_from_systemd(answer)) return read_in_parts(systemd, instances, unit);
    // Any other error says nothing about the unit. The next connection asks again.
    if (error) return systemd.fail_with("cannot read " + unit + ": " + error->text);
    UnitState state;
    if (read_properties(answer, state)) return instances.on_read(unit, state);
    systemd.fail_with("cannot read " + unit + ": systemd's answer is of no known form");
  };
  const Status sent = systemd.call(
      unit_path(unit).c_str(), kProperties, "GetAll",
      [](sd_bus_message* message) { return sd_bus_message_append(message, "s", ""); }, answered);
  if (!sent) systemd.fail_with(sent.error().text);
}

// Calls a method of systemd's manager for a unit. All arguments are strings.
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

// Whether the bus or the library answered because systemd did not. The request may or may not have
// been carried out. The connection is then dropped, and the next one reads the outcome.
bool unanswered(SdbusSystemd& systemd, sd_bus_message* answer) {
  const auto error = error_of(answer);
  if (!error || error->code != Code::Internal || is_from_systemd(answer)) return false;
  systemd.fail_with("systemd did not answer: " + error->text);
  return true;
}

SdbusSystemd::Heard queued(SdbusSystemd& systemd, UnitInstances& instances,
                           const std::string& unit) {
  return [&systemd, &instances, unit](sd_bus_message* answer) {
    if (unanswered(systemd, answer)) return;
    if (auto error = error_of(answer)) {
      return instances.on_queued(unit, tl::unexpected<Error>(std::move(*error)));
    }
    const char* job = "";
    if (sd_bus_message_read(answer, "o", &job) > 0) instances.on_queued(unit, std::string(job));
  };
}

// Refuses the start if StartProcess::not_after has passed.
bool refused_as_late(UnitInstances& instances, const std::string& unit, Instant not_after) {
  if (control_now() <= not_after) return false;
  instances.on_queued(unit, fail(Code::Timeout, "its lease has run out meanwhile"));
  return true;
}

// The answer to EnqueueUnitJob lists the other jobs that the stop has caused.
void read_stopped_dependents(UnitInstances& instances, const std::string& unit,
                             sd_bus_message* answer) {
  if (sd_bus_message_skip(answer, "uosos") <= 0 ||
      sd_bus_message_enter_container(answer, 'a', "(uosos)") <= 0)
    return;
  std::uint32_t id = 0;
  const char *job = nullptr, *name = nullptr, *path = nullptr, *type = nullptr;
  while (sd_bus_message_read(answer, "(uosos)", &id, &job, &name, &path, &type) > 0) {
    if (std::string_view(type) == "stop" && name != unit)
      instances.on_stopped_too(unit, name, control_now());
  }
}

void on_stop_answered(UnitInstances& instances, const std::string& unit, sd_bus_message* answer) {
  const auto error = error_of(answer);
  if (!error) return read_stopped_dependents(instances, unit, answer);
  if (error->code != Code::NotFound) {
    say(Level::Warning, "systemd does not stop " + unit + ": " + error->text);
  }
  instances.on_unstoppable(unit);
}

void stop_unit(SdbusSystemd& systemd, UnitInstances& instances, const StopUnit& stop) {
  const Status sent = systemd.call(
      kSystemdManagerPath, kSystemdManager, "EnqueueUnitJob",
      [&](sd_bus_message* message) {
        return sd_bus_message_append(message, "sss", stop.unit.c_str(), "stop",
                                     stop.is_command ? "ignore-dependencies" : "replace");
      },
      [&systemd, &instances, unit = stop.unit](sd_bus_message* answer) {
        if (!unanswered(systemd, answer)) on_stop_answered(instances, unit, answer);
      });
  if (!sent) systemd.fail_with(sent.error().text);
}

void start_dependent(SdbusSystemd& systemd, const StartDependent& start) {
  if (control_now() > start.not_after) return;
  // What else it requires may be an exclusive unit, whose lease another node has by now.
  ask_manager(systemd, "StartUnit", start.unit, "ignore-requirements",
              [unit = start.unit](sd_bus_message* answer) {
                if (const auto error = error_of(answer))
                  say(Level::Warning, "systemd does not start " + unit + " again: " + error->text);
              });
}

}  // namespace

void subscribe_to_units(SdbusSystemd& systemd, UnitInstances& instances) {
  for (const char* interface : {kService, kUnit}) {
    systemd.hear("interface='" + std::string(kProperties) +
                     "',member='PropertiesChanged',path_namespace='" + kSystemdManagerPath +
                     "/unit',arg0='" + interface + "'",
                 [&instances, last = interface == kUnit](sd_bus_message* message) {
                   on_changed(instances, message, last);
                 });
  }
  const std::string manager = "interface='" + std::string(kSystemdManager) + "',member=";
  systemd.hear(manager + "'JobRemoved'", [&instances](sd_bus_message* message) {
    std::uint32_t id = 0;
    const char *job = nullptr, *unit = nullptr, *result = nullptr;
    if (sd_bus_message_read(message, "uoss", &id, &job, &unit, &result) <= 0) return;
    instances.on_job_ended(job, result);
  });
  // React to both the start and the end of a reload: the end signal is sometimes missing, and
  // requests made in between are answered after the reload.
  systemd.hear(manager + "'Reloading'", [&instances](sd_bus_message*) { instances.on_reloaded(); });
  instances.on_connected();
}

void carry_out(SdbusSystemd& systemd, UnitInstances& instances, const WorkloadContext& context,
               const UnitOrder& order) {
  std::visit(Overloaded{
                 [&](const ReadUnit& read) { read_unit(systemd, instances, read.unit); },
                 [&](const StartUnit& start) {
                   if (refused_as_late(instances, start.unit, start.not_after)) return;
                   ask_manager(systemd, "StartUnit", start.unit, "replace",
                               queued(systemd, instances, start.unit));
                 },
                 [&](const StartCommand& start) {
                   if (refused_as_late(instances, start.unit, start.order.not_after)) return;
                   const Status sent = systemd.call(
                       kSystemdManagerPath, kSystemdManager, "StartTransientUnit",
                       [&](sd_bus_message* message) {
                         return append_command(message, start.unit, start.order, context);
                       },
                       queued(systemd, instances, start.unit));
                   if (!sent) instances.on_queued(start.unit, tl::unexpected<Error>(sent.error()));
                 },
                 [&](const StartDependent& start) { start_dependent(systemd, start); },
                 [&](const StopUnit& stop) { stop_unit(systemd, instances, stop); },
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
