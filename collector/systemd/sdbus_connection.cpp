#include "collector/systemd/sdbus_connection.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include <systemd/sd-bus.h>

namespace muster::collector {
namespace {

constexpr const char* kProperties = "org.freedesktop.DBus.Properties";

struct Named {
  const char* interface;
  const char* name;
  char type;  // of the bus: s string, u and t numbers
};

Named named(UnitProperty property) {
  using enum UnitProperty;
  switch (property) {
    case ServiceType: return {"org.freedesktop.systemd1.Service", "Type", 's'};
    case MountType: return {"org.freedesktop.systemd1.Mount", "Type", 's'};
    case Restarts: return {"org.freedesktop.systemd1.Service", "NRestarts", 'u'};
    case Entered: return {"org.freedesktop.systemd1.Unit", "ActiveEnterTimestamp", 't'};
    case LastTrigger: return {"org.freedesktop.systemd1.Timer", "LastTriggerUSec", 't'};
    case Accepted: return {"org.freedesktop.systemd1.Socket", "NAccepted", 'u'};
    case Connections: return {"org.freedesktop.systemd1.Socket", "NConnections", 'u'};
    case Refused: return {"org.freedesktop.systemd1.Socket", "NRefused", 'u'};
  }
  CHECK(false);
  return {};
}

std::optional<std::string> read_text(sd_bus_message* message) {
  const char* text = nullptr;
  if (sd_bus_message_read(message, "s", &text) <= 0) return std::nullopt;
  return text;
}

std::optional<std::string> text_variant(sd_bus_message* message) {
  const char* text = nullptr;
  if (sd_bus_message_read(message, "v", "s", &text) <= 0) return std::nullopt;
  return text;
}

std::optional<std::uint64_t> number_variant(sd_bus_message* message, char type) {
  std::uint32_t narrow = 0;
  std::uint64_t wide = 0;
  const int got = type == 'u' ? sd_bus_message_read(message, "v", "u", &narrow)
                              : sd_bus_message_read(message, "v", "t", &wide);
  if (got <= 0) return std::nullopt;
  return type == 'u' ? narrow : wide;
}

// Nothing: it is no list of units.
std::optional<std::vector<UnitListing>> read_units(sd_bus_message* message) {
  constexpr const char* kUnit = "(ssssssouso)";
  if (sd_bus_message_enter_container(message, 'a', kUnit) < 0) return std::nullopt;
  std::vector<UnitListing> units;
  for (;;) {
    const char *name = nullptr, *load = nullptr, *active = nullptr;
    const char *text = nullptr, *path = nullptr;
    std::uint32_t job = 0;
    const int got = sd_bus_message_read(message, kUnit, &name, &text, &load, &active, &text, &text,
                                        &path, &job, &text, &path);
    if (got < 0) return std::nullopt;
    if (got == 0) return units;
    // One more than can be taken shows that there are too many.
    if (units.size() <= SystemdUnits::kUnitsMax) units.push_back({name, load, active});
  }
}

}  // namespace

Result<std::unique_ptr<SdbusConnection>> SdbusConnection::open(SystemdUnits& units) {
  std::unique_ptr<SdbusConnection> connection(new SdbusConnection(units));
  auto opened = SdbusSystemd::open([self = connection.get()] { self->begin(); });
  if (!opened) return tl::unexpected<Error>(opened.error());
  connection->systemd_ = std::move(*opened);
  return connection;
}

Result<bool> SdbusConnection::process(Instant now) {
  now_ = now;
  return systemd_->process();
}

int SdbusConnection::descriptor() const { return systemd_->descriptor(); }
int SdbusConnection::events() const { return systemd_->events(); }

Duration SdbusConnection::patience(Instant now) const {
  Duration most = std::chrono::hours(1);
  if (const auto due = systemd_->deadline()) {
    most = std::min(most, Instant(Duration(due->time_since_epoch())) - now);
  }
  if (units_.deadline() != kNever) most = std::min(most, units_.deadline() - now);
  return std::max(most, Duration::zero());
}

void SdbusConnection::ask(Instant now) {
  for (const Question& question : units_.take_questions(now)) send(question);
}

void SdbusConnection::call(const char* path, const char* interface, const char* member,
                           const std::vector<std::string>& arguments,
                           SdbusSystemd::Heard answered) {
  const bool list = std::string_view(member) == "ListUnitsByNames";  // takes them as one argument
  const auto fill = [&](sd_bus_message* message) {
    int done = list ? sd_bus_message_open_container(message, 'a', "s") : 0;
    for (std::size_t i = 0; done >= 0 && i < arguments.size(); ++i) {
      done = sd_bus_message_append(message, "s", arguments[i].c_str());
    }
    return done >= 0 && list ? sd_bus_message_close_container(message) : done;
  };
  const Status sent = systemd_->call(path, interface, member, fill, std::move(answered));
  if (!sent) fail_with(sent.error().text);
}

void SdbusConnection::send(const Question& question) {
  const auto listed = [this, question](sd_bus_message* answer) { on_list(question, answer); };
  if (std::holds_alternative<ListUnits>(question)) {
    call(kSystemdManagerPath, kSystemdManager, "ListUnits", {}, listed);
  } else if (const auto* list = std::get_if<ListNamed>(&question)) {
    call(kSystemdManagerPath, kSystemdManager, "ListUnitsByNames", list->names, listed);
  } else if (const auto* unit = std::get_if<AskUnit>(&question)) {
    const Named what = named(unit->property);
    call(unit_path(unit->name).c_str(), kProperties, "Get", {what.interface, what.name},
         [this, asked = *unit](sd_bus_message* answer) { on_property(asked, answer); });
  } else {
    ask_manager("SystemState", &SystemProperties::state);
    if (!manager_.version.empty()) return;  // those stay as they are
    ask_manager("Version", &SystemProperties::version);
    ask_manager("Virtualization", &SystemProperties::virtualization);
  }
}

void SdbusConnection::ask_manager(const char* name, std::string SystemProperties::*into) {
  ++manager_asked_;
  call(kSystemdManagerPath, kProperties, "Get", {kSystemdManager, name},
       [this, into](sd_bus_message* answer) {
         manager_.*into = error_of(answer) ? "" : text_variant(answer).value_or("");
         if (--manager_asked_ == 0) units_.on_manager(manager_);
       });
}

// --- answers ---

void SdbusConnection::on_property(const AskUnit& asked, sd_bus_message* answer) {
  std::optional<PropertyValue> value;
  const char type = named(asked.property).type;
  const bool refused = error_of(answer).has_value();
  if (!refused && type == 's') {
    if (auto text = text_variant(answer)) value = PropertyValue{std::move(*text), 0};
  } else if (!refused) {
    if (const auto number = number_variant(answer, type)) value = PropertyValue{{}, *number};
  }
  units_.on_property(asked.name, asked.property, value);
}

void SdbusConnection::on_list(const Question& asked, sd_bus_message* answer) {
  const auto error = error_of(answer);
  std::optional<std::vector<UnitListing>> units;
  if (!error) units = read_units(answer);
  if (const auto* list = std::get_if<ListNamed>(&asked)) return units_.on_named(list->names, units);
  if (units) return units_.on_list(*units);
  fail_with("systemd does not list its units: " + (error ? error->text : "no reason given"));
}

// --- signals ---

void SdbusConnection::begin() {
  const auto manager = [this](const char* member, SdbusSystemd::Heard heard) {
    std::string rule = "interface='";
    rule.append(kSystemdManager).append("',member='").append(member).append("'");
    systemd_->hear(rule, std::move(heard));
  };
  manager("UnitNew", [this](sd_bus_message* message) {
    if (const auto name = read_text(message)) units_.on_new(*name, now_);
  });
  manager("UnitRemoved", [this](sd_bus_message* message) {
    if (const auto name = read_text(message)) units_.on_removed(*name, now_);
  });
  manager("Reloading", [this](sd_bus_message* message) {
    int active = 0;
    if (sd_bus_message_read(message, "b", &active) > 0) units_.on_reloading(active != 0);
  });
  const auto changed = [this](sd_bus_message* /*message*/) { units_.on_manager_changed(now_); };
  manager("JobRemoved", changed);
  manager("StartupFinished", changed);
  for (const char* kind : {"Unit", "Service", "Timer"}) {
    std::string rule = "interface='";
    rule.append(kProperties).append("',member='PropertiesChanged',path_namespace='");
    rule.append(kSystemdManagerPath).append("/unit',arg0='org.freedesktop.systemd1.").append(kind);
    systemd_->hear(rule + "'", [this](sd_bus_message* message) { on_changed(message); });
  }
  units_.on_connected();
}

void SdbusConnection::on_changed(sd_bus_message* message) {
  const std::string unit = unit_at(sd_bus_message_get_path(message));
  if (unit.empty() || !read_text(message)) return;  // the interface: names do not clash
  if (sd_bus_message_enter_container(message, 'a', "{sv}") <= 0) return;
  UnitChange change;
  while (sd_bus_message_enter_container(message, 'e', "sv") > 0) {
    const std::string name = read_text(message).value_or("");
    if (name == "ActiveState") {
      change.active = text_variant(message);
    } else if (name == "ActiveEnterTimestamp") {
      change.entered = number_variant(message, 't');
    } else if (name == "NRestarts") {
      change.restarts = number_variant(message, 'u');
    } else if (name == "LastTriggerUSec") {
      change.last_trigger = number_variant(message, 't');
    } else if (sd_bus_message_skip(message, "v") < 0) {
      return;
    }
    if (sd_bus_message_exit_container(message) < 0) return;
  }
  units_.on_changed(unit, change, now_);
}

}  // namespace muster::collector
