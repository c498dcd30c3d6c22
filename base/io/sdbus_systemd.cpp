#include "base/io/sdbus_systemd.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include <systemd/sd-bus.h>

namespace muster {
namespace {

constexpr const char* kBus = "org.freedesktop.DBus";
constexpr const char* kBusPath = "/org/freedesktop/DBus";
constexpr const char* kName = "org.freedesktop.systemd1";
constexpr const char* kUnitPath = "/org/freedesktop/systemd1/unit";
// The most calls that are pending at once. The bus refuses more than 128 per connection.
constexpr std::size_t kAskedMax = 64;

std::string system_text(int error) { return std::generic_category().message(-error); }

std::string text_of(sd_bus_message* message) {
  const char* text = nullptr;
  return sd_bus_message_read(message, "s", &text) > 0 ? text : "";
}

Code code_of(std::string_view name) {
  constexpr std::array kCodes{
      std::pair{std::string_view("org.freedesktop.systemd1.NoSuchUnit"), Code::NotFound},
      std::pair{std::string_view("org.freedesktop.systemd1.UnitMasked"), Code::InvalidArgument},
      std::pair{std::string_view("org.freedesktop.systemd1.BadUnitSetting"), Code::InvalidArgument},
      std::pair{std::string_view("org.freedesktop.systemd1.OnlyByDependency"),
                Code::PermissionDenied},
      std::pair{std::string_view("org.freedesktop.systemd1.UnitExists"), Code::Conflict},
      std::pair{std::string_view("org.freedesktop.systemd1.AlreadySubscribed"), Code::Conflict},
      std::pair{std::string_view("org.freedesktop.DBus.Error.AccessDenied"),
                Code::PermissionDenied},
      std::pair{std::string_view("org.freedesktop.DBus.Error.InteractiveAuthorizationRequired"),
                Code::PermissionDenied},
      std::pair{std::string_view("org.freedesktop.DBus.Error.InvalidArgs"), Code::InvalidArgument},
      std::pair{std::string_view("org.freedesktop.DBus.Error.LimitsExceeded"), Code::Exhausted},
      std::pair{std::string_view("org.freedesktop.DBus.Error.NoMemory"), Code::Exhausted}};
  const auto found = std::find_if(kCodes.begin(), kCodes.end(),
                                  [&](const auto& one) { return one.first == name; });
  return found == kCodes.end() ? Code::Internal : found->second;
}

}  // namespace

struct SdbusSystemd::Library {
  static int on_signal(sd_bus_message* message, void* match, sd_bus_error* /*error*/) {
    static_cast<Waiting*>(match)->handler(message);
    return 0;
  }
  static int on_answer(sd_bus_message* message, void* waiting, sd_bus_error* /*error*/) {
    Waiting& call = *static_cast<Waiting*>(waiting);
    const Heard handler = std::move(call.handler);
    SdbusSystemd& self = *call.self;
    self.calls_.erase(call.at);
    --self.asked_;
    self.send_more();
    if (handler) handler(message);
    return 0;
  }
};

Result<std::unique_ptr<SdbusSystemd>> SdbusSystemd::open(std::function<void()> connected,
                                                         std::chrono::seconds timeout) {
  std::unique_ptr<SdbusSystemd> made(new SdbusSystemd);
  if (Status begun = made->begin(std::move(connected), timeout); !begun) {
    return tl::unexpected<Error>(begun.error());
  }
  return made;
}

Status SdbusSystemd::begin(std::function<void()> connected, std::chrono::microseconds timeout) {
  if (const int opened = sd_bus_open_system(&bus_); opened < 0) {
    return fail(Code::Unavailable, "cannot reach the system bus: " + system_text(opened));
  }
  sd_bus_set_method_call_timeout(bus_, static_cast<std::uint64_t>(timeout.count()));
  const std::string name = kName;
  // This match comes first, so that no change of the owner is missed.
  match("sender='" + std::string(kBus) + "',member='NameOwnerChanged',arg0='" + name + "'",
        [this](sd_bus_message* message) {
          const char *changed = nullptr, *before = nullptr, *now = nullptr;
          if (sd_bus_message_read(message, "sss", &changed, &before, &now) <= 0) return;
          if (!owner_.empty() && owner_ != now) fail_with("systemd restarted or left the bus");
        });
  const auto subscribed = [this, connected = std::move(connected)](sd_bus_message* answer) {
    const auto error = error_of(answer);
    // A connection can subscribe only once, so Conflict is not a failure.
    if (error && error->code != Code::Conflict) {
      return fail_with("systemd sends no signals: " + error->text);
    }
    connected();
  };
  const auto owned = [this, subscribed](sd_bus_message* answer) {
    if (const auto error = error_of(answer)) {
      return fail_with("systemd is not on the bus: " + error->text);
    }
    owner_ = text_of(answer);
    const Status sent = call(kSystemdManagerPath, kSystemdManager, "Subscribe", {}, subscribed);
    if (!sent) fail_with(sent.error().text);
  };
  if (!failed_.empty()) return fail(Code::Unavailable, failed_);
  return send(
      kBus, kBusPath, kBus, "GetNameOwner",
      [](sd_bus_message* message) { return sd_bus_message_append(message, "s", kName); }, owned);
}

SdbusSystemd::~SdbusSystemd() {
  for (const Waiting& call : calls_) sd_bus_message_unref(call.question);
  sd_bus_close_unref(bus_);
}

void SdbusSystemd::fail_with(std::string why) {
  if (failed_.empty()) failed_ = std::move(why);
}

void SdbusSystemd::match(const std::string& rule, Heard handler) {
  matches_.push_back({this, std::move(handler)});
  const std::string signals = "type='signal'," + rule;
  const int added = sd_bus_add_match_async(bus_, nullptr, signals.c_str(), Library::on_signal,
                                           nullptr, &matches_.back());
  if (added < 0) fail_with("the bus: " + system_text(added));
}

void SdbusSystemd::hear(const std::string& rule, Heard handler) {
  match("sender='" + owner_ + "'," + rule, std::move(handler));
}

Status SdbusSystemd::call(const char* path, const char* interface, const char* member,
                          const Fill& fill, Heard answered) {
  return send(kName, path, interface, member, fill, std::move(answered));
}

Status SdbusSystemd::send(const char* destination, const char* path, const char* interface,
                          const char* member, const Fill& fill, Heard answered) {
  sd_bus_message* message = nullptr;
  int done = sd_bus_message_new_method_call(bus_, &message, destination, path, interface, member);
  if (done >= 0 && fill) done = fill(message);
  if (done < 0) {
    sd_bus_message_unref(message);
    return fail(Code::Internal,
                "cannot ask systemd to " + std::string(member) + ": " + system_text(done));
  }
  calls_.push_back({this, std::move(answered), message});
  calls_.back().at = std::prev(calls_.end());
  send_more();
  return {};
}

void SdbusSystemd::send_more() {
  while (failed_.empty() && asked_ < std::min(calls_.size(), kAskedMax)) {
    Waiting& next = *std::next(calls_.begin(), static_cast<std::ptrdiff_t>(asked_));
    sd_bus_message* const question = std::exchange(next.question, nullptr);
    const int done = sd_bus_call_async(bus_, nullptr, question, Library::on_answer, &next, 0);
    sd_bus_message_unref(question);
    if (done < 0) return fail_with("cannot ask systemd: " + system_text(done));
    ++asked_;
  }
}

Result<bool> SdbusSystemd::process() {
  const int done = sd_bus_process(bus_, nullptr);
  if (done < 0) fail_with("the connection ended: " + system_text(done));
  if (!failed_.empty()) return fail(Code::Unavailable, failed_);
  return done > 0;
}

int SdbusSystemd::descriptor() const { return sd_bus_get_fd(bus_); }
int SdbusSystemd::events() const { return std::max(0, sd_bus_get_events(bus_)); }

std::optional<std::chrono::steady_clock::time_point> SdbusSystemd::deadline() const {
  std::uint64_t micros = UINT64_MAX;
  if (sd_bus_get_timeout(bus_, &micros) < 0 || micros >= INT64_MAX / 1000) return std::nullopt;
  return std::chrono::steady_clock::time_point(std::chrono::microseconds(micros));
}

void SdbusSystemd::wait(std::chrono::microseconds most) {
  const int done = sd_bus_wait(bus_, static_cast<std::uint64_t>(most.count()));
  if (done < 0 && done != -EINTR) fail_with("the connection ended: " + system_text(done));
}

std::optional<Error> error_of(sd_bus_message* answer) {
  const sd_bus_error* error = sd_bus_message_get_error(answer);
  if (error == nullptr || sd_bus_error_is_set(error) <= 0) return std::nullopt;
  return Error{code_of(error->name), error->message == nullptr ? error->name : error->message};
}

std::string unit_path(const std::string& unit) {
  char* path = nullptr;
  if (sd_bus_path_encode(kUnitPath, unit.c_str(), &path) < 0) return kUnitPath;
  std::string out(path);
  std::free(path);
  return out;
}

std::string unit_at(const char* path) {
  char* unit = nullptr;
  if (path == nullptr || sd_bus_path_decode(path, kUnitPath, &unit) <= 0) return "";
  std::string out(unit);
  std::free(unit);
  return out;
}

bool runs_systemd() {
  std::error_code unknown;
  return std::filesystem::is_directory("/run/systemd/system", unknown) &&
         std::filesystem::exists("/run/dbus/system_bus_socket", unknown);
}

}  // namespace muster
