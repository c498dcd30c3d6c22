#include "discovery/names/sdbus_daemon.h"

#include <cstdint>
#include <system_error>

#include <systemd/sd-bus.h>

namespace muster::discovery {
namespace {

std::string first_text(const SdbusDaemon::Answer& answer) {
  char type = 0;
  const char* text = nullptr;
  const bool is_text = sd_bus_message_peek_type(answer.get(), &type, nullptr) > 0 &&
                       (type == SD_BUS_TYPE_STRING || type == SD_BUS_TYPE_OBJECT_PATH);
  return is_text && sd_bus_message_read_basic(answer.get(), type, &text) > 0 ? text : "";
}

}  // namespace

Result<std::string> SdbusDaemon::owner() {
  int handled = bus_ ? 1 : -1;
  while (handled > 0) handled = sd_bus_process(bus_.get(), nullptr);  // or signals would pile up
  if (handled < 0) {
    bus_.reset();
    sd_bus* opened_bus = nullptr;
    if (const int opened = sd_bus_open_system(&opened_bus); opened < 0) {
      return fail(Code::Unavailable, std::string(program_) +
                                         " cannot be reached: the system bus: " +
                                         std::generic_category().message(-opened));
    }
    bus_.reset(opened_bus, sd_bus_close_unref);
    ++connections_;
    sd_bus_set_method_call_timeout(
        opened_bus, static_cast<std::uint64_t>(std::chrono::microseconds(kCallTimeout).count()));
  }
  const char* const bus = "org.freedesktop.DBus";
  const auto answer =
      call_at(bus, "/org/freedesktop/DBus", bus, "GetNameOwner",
              [&](sd_bus_message* to) { return sd_bus_message_append(to, "s", name_); });
  if (!answer) return fail(Code::Unavailable, std::string(program_) + " does not run");
  return first_text(*answer) + "/" + std::to_string(connections_);
}

Result<SdbusDaemon::Answer> SdbusDaemon::call(const char* path, const char* interface,
                                              const char* member, const Fill& fill) {
  return call_at(name_, path, interface, member, fill);
}

Result<std::string> SdbusDaemon::text(const char* path, const char* interface, const char* member,
                                      const Fill& fill) {
  return call(path, interface, member, fill).map(first_text);
}

Result<SdbusDaemon::Answer> SdbusDaemon::call_at(const char* name, const char* path,
                                                 const char* interface, const char* member,
                                                 const Fill& fill) {
  sd_bus_message* message = nullptr;
  int done = sd_bus_message_new_method_call(bus_.get(), &message, name, path, interface, member);
  const Answer question(message, sd_bus_message_unref);
  if (done >= 0) done = sd_bus_message_set_auto_start(message, 0);
  if (done >= 0 && fill) done = fill(message);
  sd_bus_error error{};
  sd_bus_message* answer = nullptr;
  if (done >= 0) done = sd_bus_call(bus_.get(), message, 0, &error, &answer);
  if (done >= 0) return Answer(answer, sd_bus_message_unref);
  const std::string why =
      error.message != nullptr ? error.message : std::generic_category().message(-done);
  sd_bus_error_free(&error);
  return fail(Code::Internal, std::string(program_) + " refuses " + member + ": " + why);
}

}  // namespace muster::discovery
