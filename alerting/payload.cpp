#include "alerting/payload.h"

#include <algorithm>
#include <compare>
#include <limits>
#include <utility>

#include "base/ids.h"
#include "base/json_text.h"
#include "base/key_head.h"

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

struct Place {  // of an alert in sort_for_reading()
  struct Label {
    std::uint64_t head = std::numeric_limits<std::uint64_t>::max();  // missing: behind all UTF-8
    std::string_view value{};
    auto operator<=>(const Label&) const = default;
  };
  Label job{};
  Label instance{};
  NotifiedAlert* of = nullptr;

  bool operator<(const Place& other) const {
    if (const auto order = job <=> other.job; std::is_neq(order)) return std::is_lt(order);
    if (const auto order = instance <=> other.instance; std::is_neq(order))
      return std::is_lt(order);
    const Labels& own = of->alert.labels;
    const Labels& others = other.of->alert.labels;
    if (own.size() != others.size()) return own.size() < others.size();
    const auto [mine, theirs] = std::mismatch(own.begin(), own.end(), others.begin());
    if (mine == own.end()) return false;
    return mine->first != theirs->first ? mine->first > theirs->first
                                        : mine->second < theirs->second;
  }
};

// Takes one of `signs` off the front of `text`.
bool take_sign(std::string_view& text, std::string_view signs) {
  if (text.empty() || signs.find(text.front()) == std::string_view::npos) return false;
  text.remove_prefix(1);
  return true;
}

// Likewise so many digits, as a number up to `most`.
bool take_number(std::string_view& text, std::size_t digits, int most, int& number) {
  if (text.size() < digits) return false;
  number = 0;
  for (const char c : text.substr(0, digits)) {
    if (c < '0' || c > '9') return false;
    number = number * 10 + (c - '0');
  }
  text.remove_prefix(digits);
  return number <= most;
}

// From midnight in UTC to 23:59:01.123+08:00.
std::optional<WallTime::duration> time_of_day(std::string_view text) {
  using namespace std::chrono;
  int hour = 0;
  int minute = 0;
  if (!take_number(text, 2, 23, hour) || !take_sign(text, ":") || !take_number(text, 2, 59, minute))
    return std::nullopt;
  WallTime::duration time = hours(hour) + minutes(minute);
  if (take_sign(text, ":")) {
    int number = 0;
    if (!take_number(text, 2, 60, number)) return std::nullopt;
    time += std::chrono::seconds(number);
    const bool fraction = take_sign(text, ".,");
    for (int worth = 100; fraction && take_number(text, 1, 9, number); worth /= 10)
      time += milliseconds(worth * number);
  }
  if (text.empty() || text == "Z" || text == "z") return time;
  const int ahead = text.front() == '+' ? 1 : -1;
  if (!take_sign(text, "+-") || !take_number(text, 2, 24, hour)) return std::nullopt;
  take_sign(text, ":");
  if (!take_number(text, 2, 59, minute) || !text.empty()) return std::nullopt;
  return time - ahead * (hours(hour) + minutes(minute));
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

void sort_for_reading(std::vector<NotifiedAlert>& alerts) {
  std::vector<Place> places;
  places.reserve(alerts.size());
  for (NotifiedAlert& one : alerts) {
    Place& place = places.emplace_back(Place{.of = &one});
    for (const auto& [name, value] : one.alert.labels) {
      if (name == "job") place.job = {head_of(value), value};
      if (name == "instance") place.instance = {head_of(value), value};
    }
  }
  const auto ends = std::partition(places.begin(), places.end(),
                                   [](const Place& place) { return place.of->firing; });
  std::sort(places.begin(), ends);
  std::sort(ends, places.end());
  // Cycle by cycle, so that thousands are not there twice.
  for (std::size_t first = 0; first < alerts.size(); ++first) {
    if (places[first].of == &alerts[first]) continue;
    NotifiedAlert kept = std::move(alerts[first]);
    std::size_t at = first;
    while (places[at].of != &alerts[first]) {
      NotifiedAlert* const next = std::exchange(places[at].of, &alerts[at]);
      alerts[at] = std::move(*next);
      at = static_cast<std::size_t>(next - alerts.data());
    }
    places[at].of = &alerts[at];
    alerts[at] = std::move(kept);
  }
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

std::optional<WallTime> from_iso8601(std::string_view text) {
  int year = 0;
  int month = 0;
  int day = 0;
  if (!take_number(text, 4, 9999, year) || !take_sign(text, "-") ||
      !take_number(text, 2, 12, month) || !take_sign(text, "-") || !take_number(text, 2, 31, day)) {
    return std::nullopt;
  }
  const auto date = std::chrono::year(year) / month / day;
  if (!date.ok()) return std::nullopt;
  const WallTime midnight = std::chrono::sys_days(date);
  if (text.empty()) return midnight;
  const auto time = take_sign(text, "Tt ") ? time_of_day(text) : std::nullopt;
  return time ? std::optional(midnight + *time) : std::nullopt;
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

Priority priority_of(const Notification& notification) {
  const bool fires = notification.firing() > 0;
  Priority highest = Priority::Info;
  for (const NotifiedAlert& one : notification.alerts) {
    if (one.firing == fires) highest = std::max(highest, priority_of(one.alert));
  }
  return highest;
}

}  // namespace muster::alerting
