#include "alerting/payload.h"

#include <algorithm>
#include <array>

#include "base/ids.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

// JSON is written as it goes: the tree of 10,000 alerts would take ten times the memory of its
// text.
void add_text(std::string& out, std::string_view before, std::string_view text) {
  out += before;
  append_json_string(out, text);
}

void add_object(std::string& out, std::string_view before,
                const Labels& labels) {  // {} and never null
  out.append(before) += '{';
  for (const auto& [name, value] : labels) {
    if (out.back() != '{') out += ',';
    append_json_string(out, name);
    out += ':';
    append_json_string(out, value);
  }
  out += '}';
}

// Without the brace at its end.
void begin_alert(std::string& out, const NotifiedAlert& one, const std::string& external_url) {
  add_object(out, out.back() == '[' ? R"({"labels":)" : R"(,{"labels":)", one.alert.labels);
  add_object(out, R"(,"annotations":)", one.alert.annotations);
  out.append(R"(,"startsAt":")").append(rfc3339(one.alert.starts_at)) += '"';
  const std::string& own = one.alert.generator_url;
  add_text(out, R"(,"generatorURL":)", own.empty() ? external_url : own);
}

// Room for `alerts`, unless much has to be escaped: a text that grows is there twice meanwhile.
void reserve_for(std::string& out, const Notification& notification) {
  constexpr std::size_t kBesideTexts = 200;  // of one alert: names, times and signs
  std::size_t bytes = out.size();
  for (const NotifiedAlert& one : notification.alerts) {
    bytes += kBesideTexts + one.alert.labels.bytes() + one.alert.annotations.bytes() +
             std::max(one.alert.generator_url.size(), notification.external_url.size());
  }
  out.reserve(bytes);
}

// The digits at `at`; -1: there are others.
int number_at(std::string_view text, std::size_t at, std::size_t digits) {
  int value = 0;
  if (at + digits > text.size()) return -1;
  for (const char c : text.substr(at, digits)) {
    if (c < '0' || c > '9') return -1;
    value = value * 10 + (c - '0');
  }
  return value;
}

}  // namespace

std::size_t Notification::firing() const {
  return static_cast<std::size_t>(std::count_if(
      alerts.begin(), alerts.end(), [](const NotifiedAlert& one) { return one.firing; }));
}

Labels common(const Notification& notification, Labels Alert::*of) {
  if (notification.alerts.empty()) return {};
  Labels shared = notification.alerts.front().alert.*of;
  for (const NotifiedAlert& notified : notification.alerts) {
    if (shared.empty()) break;
    const Labels& own = notified.alert.*of;
    shared.erase_if([&](const auto& entry) {
      const auto found = own.find(entry.first);
      return found == own.end() || found->second != entry.second;
    });
  }
  return shared;
}

Notification cut_to(Notification notification, std::size_t most) {
  std::vector<NotifiedAlert>& alerts = notification.alerts;
  if (alerts.size() <= most) return notification;
  notification.truncated += alerts.size() - most;
  // What fires is told again, an end never. But one that fires says what the group does.
  const std::size_t firing = notification.firing();
  const std::size_t ends = std::min(alerts.size() - firing, most - (firing > 0 ? 1 : 0));
  alerts.resize(firing + ends);
  alerts.erase(alerts.begin() + static_cast<std::ptrdiff_t>(most - ends),
               alerts.begin() + static_cast<std::ptrdiff_t>(firing));
  return notification;
}

std::optional<WallTime> from_rfc3339(std::string_view text) {
  using namespace std::chrono;
  constexpr std::size_t kFixed = 19;  // 2026-11-20T23:59:01
  if (text.size() <= kFixed || text[4] != '-' || text[7] != '-' || (text[10] | 0x20) != 't' ||
      text[13] != ':' || text[16] != ':') {
    return std::nullopt;
  }
  const std::array parts{number_at(text, 0, 4),  number_at(text, 5, 2),  number_at(text, 8, 2),
                         number_at(text, 11, 2), number_at(text, 14, 2), number_at(text, 17, 2)};
  if (std::find(parts.begin(), parts.end(), -1) != parts.end()) return std::nullopt;
  const year_month_day date{year(parts[0]), month(static_cast<unsigned>(parts[1])),
                            day(static_cast<unsigned>(parts[2]))};
  if (!date.ok() || parts[3] > 23 || parts[4] > 59 || parts[5] > 60) return std::nullopt;
  WallTime at =
      sys_days(date) + hours(parts[3]) + minutes(parts[4]) + std::chrono::seconds(parts[5]);
  text.remove_prefix(kFixed);
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    for (int worth = 100; number_at(text, 0, 1) >= 0; worth /= 10, text.remove_prefix(1)) {
      at += milliseconds(worth * number_at(text, 0, 1));
    }
  }
  if (text == "Z" || text == "z") return at;
  const int hour = number_at(text, 1, 2);
  const int minute = number_at(text, 4, 2);
  if (text.size() != 6 || text[3] != ':' || hour < 0 || minute < 0) return std::nullopt;
  if (text[0] != '+' && text[0] != '-') return std::nullopt;
  return at - (text[0] == '+' ? 1 : -1) * (hours(hour) + minutes(minute));
}

std::string rfc3339(WallTime time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  std::string text = "0000-00-00T00:00:00.000Z";
  const auto write = [&](std::size_t end, auto number) {  // for thousands: snprintf is slow
    for (; number > 0 && end > 0; number /= 10) text[--end] = static_cast<char>('0' + number % 10);
  };
  write(4, static_cast<int>(date.year()));
  write(7, static_cast<unsigned>(date.month()));
  write(10, static_cast<unsigned>(date.day()));
  write(13, clock.hours().count());
  write(16, clock.minutes().count());
  write(19, clock.seconds().count());
  write(23, clock.subseconds().count());
  return text;
}

std::string idempotency_key(const Notification& notification, WallTime repeat_of) {
  std::uint64_t hash = fnv1a64(notification.receiver);
  const auto add = [&](std::string_view text) {
    hash = fnv1a64("\xff", hash);
    hash = fnv1a64(text, hash);
  };
  const auto add_time = [&](WallTime time) {
    add(std::to_string(time.time_since_epoch().count()));
  };
  add(notification.group_key);
  add_time(repeat_of);
  for (const NotifiedAlert& notified : notification.alerts) {
    add(notified.fingerprint);
    add(notified.firing ? "firing" : "resolved");
    add_time(notified.alert.starts_at);
  }
  return hex16(hash);
}

std::string to_json(const Notification& notification) {
  std::string out = R"({"version":"4")";
  add_text(out, R"(,"receiver":)", notification.receiver);
  add_text(out, R"(,"status":)", notification.firing() > 0 ? "firing" : "resolved");
  add_text(out, R"(,"notification_reason":)", notification.reason);
  add_object(out, R"(,"groupLabels":)", notification.group_labels);
  add_object(out, R"(,"commonLabels":)", common(notification, &Alert::labels));
  add_object(out, R"(,"commonAnnotations":)", common(notification, &Alert::annotations));
  add_text(out, R"(,"externalURL":)", notification.external_url);
  add_text(out, R"(,"groupKey":)", notification.group_key);
  out += R"(,"truncatedAlerts":)" + std::to_string(notification.truncated) + R"(,"alerts":[)";
  reserve_for(out, notification);
  for (const NotifiedAlert& one : notification.alerts) {
    begin_alert(out, one, notification.external_url);
    if (one.firing) out += R"(,"status":"firing","endsAt":"0001-01-01T00:00:00Z")";
    if (!one.firing) add_text(out, R"(,"status":"resolved","endsAt":)", rfc3339(one.ends_at));
    add_text(out, R"(,"fingerprint":)", one.fingerprint);
    out += '}';
  }
  out += "]}";
  return out;
}

std::string to_postable_json(const Notification& notification) {
  std::string out = "[";
  for (const NotifiedAlert& one : notification.alerts) {
    begin_alert(out, one, notification.external_url);
    add_text(out, R"(,"endsAt":)", rfc3339(one.ends_at));
    out += '}';
  }
  out += ']';
  return out;
}

}  // namespace muster::alerting
