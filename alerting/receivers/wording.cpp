#include "alerting/receivers/wording.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/base64.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

constexpr std::string_view kCutMark = "... [cut]";
constexpr std::size_t kLineBytesMax = 900;  // for a header line; RFC 5322 allows 998

std::string paragraph(const NotifiedAlert& one) {
  const Alert& alert = one.alert;
  const std::string_view summary = text_in(alert.annotations, "summary");
  const std::string_view description = text_in(alert.annotations, "description");
  std::string text = one.firing ? "FIRING: " : "RESOLVED: ";
  text += on_one_line(summary.empty() ? text_in(alert.labels, "alertname") : summary) + "\n";
  for (const auto& [name, value] : alert.annotations) {
    if (name == "summary" || value.empty() || !one.firing) continue;
    const bool adds_nothing =
        name == kIncident || (name == "cause" && description.find(value) != description.npos);
    if (alert.source == AlertSource::Cluster && adds_nothing) continue;
    if (name != "description") text.append(name).append(": ");
    text += on_one_line(value) + "\n";
  }
  for (const auto& [name, value] : alert.labels)
    text.append(name).append("=" + on_one_line(value) + " ");
  text += "\nid " + one.fingerprint + ", since " + rfc3339(alert.starts_at);
  return text + (one.firing ? "" : ", until " + rfc3339(one.ends_at)) + "\n";
}

// Chooses the alert for the title: the most severe one, and a failed node before its consequences.
// Within one incident, the rest are likely consequences of the first alert that is not a check's.
// Otherwise it is the newest alert.
const NotifiedAlert& leading_alert(const Notification& notification) {
  const bool is_one_incident = common(notification, &Alert::annotations).contains(kIncident);
  return *std::ranges::max_element(notification.alerts, {}, [&](const NotifiedAlert& one) {
    const Labels& labels = one.alert.labels;
    const auto start = one.alert.starts_at.time_since_epoch();
    return std::tuple(
        one.firing, priority_of(one.alert), text_in(labels, "alertname") == "NodeFailed",
        is_one_incident && !labels.contains("check"), is_one_incident ? -start : start);
  });
}

std::string_view subject_of(const Alert& alert) {
  for (const char* name : {"check", "workload", "node"}) {
    if (alert.labels.contains(name)) return alert.labels.at(name);
  }
  return {};
}

std::string cause_of(const Alert& alert) {
  std::string cause(text_in(alert.annotations, "cause"));
  if (cause.empty())
    cause =
        text_in(alert.annotations, alert.source == AlertSource::Node ? "summary" : "description");
  const std::string_view output = text_in(alert.annotations, "output");
  const std::string_view last_line = output.substr(output.rfind('\n') + 1);  // npos + 1 is 0
  if (cause.find(last_line) == std::string::npos) cause.append(": ").append(last_line);
  return cause;
}

// Returns a text such as " shop, blog: status 503; wiki: timeout", for muster's own alerts only.
std::string workloads_down_with_node(const Notification& notification) {
  std::vector<std::string> names;
  for (const NotifiedAlert& one : notification.alerts) {
    if (one.firing && text_in(one.alert.labels, "alertname") == "WorkloadDown")
      names.emplace_back(subject_of(one.alert));
  }
  if (names.empty() ||
      text_in(leading_alert(notification).alert.labels, "alertname") != "NodeFailed")
    return "";
  return "; down: " + first_of(names, 3, ", ");
}

// `named` holds the labels that are already in the title.
std::string subjects_and_causes(const Notification& notification, const Labels& named) {
  constexpr std::size_t kNamedMax = 3;
  constexpr std::size_t kTitleCauseBytesMax = 300;
  const NotifiedAlert& lead = leading_alert(notification);
  if (lead.alert.source == AlertSource::Outside) return "";
  const std::string_view name = text_in(lead.alert.labels, "alertname");
  std::map<std::string, std::vector<std::string>> subjects;  // by cause
  std::set<std::string_view> seen;
  const auto add = [&](const NotifiedAlert& one) {
    const std::string_view subject = subject_of(one.alert);
    if (one.firing != lead.firing || text_in(one.alert.labels, "alertname") != name ||
        priority_of(one.alert) != priority_of(lead.alert) || !seen.insert(subject).second)
      return;
    std::vector<std::string>& with_cause = subjects[one.firing ? cause_of(one.alert) : ""];
    const auto is_it = [&](const auto& label) { return label.second == subject; };
    if (!subject.empty() && std::none_of(named.begin(), named.end(), is_it))
      with_cause.emplace_back(subject);
  };
  add(lead);
  for (const NotifiedAlert& one : notification.alerts) add(one);
  const std::size_t bytes = kTitleCauseBytesMax / std::min(subjects.size(), kNamedMax);
  std::vector<std::string> parts;
  parts.reserve(subjects.size());
  for (const auto& [cause, names] : subjects) {
    parts.push_back((names.empty() ? "" : " " + first_of(names, kNamedMax, ", ")) +
                    (cause.empty() ? "" : ": " + cut_text(cause, bytes)));
  }
  if (parts.size() > kNamedMax) {
    parts[kNamedMax] = " and more";
    parts.resize(kNamedMax + 1);
  }
  return (named.contains("alertname") ? "" : " " + std::string(name)) +
         first_of(parts, parts.size(), ";");
}

// Removes the quotes and escapes of a display name, which an encoded word would show as text.
std::string unquoted_name(std::string_view name) {
  if (name.size() < 2 || name.front() != '"' || name.back() != '"') return std::string(name);
  std::string plain;
  for (std::size_t at = 1; at + 1 < name.size(); ++at) plain += name[name[at] == '\\' ? ++at : at];
  return plain;
}

}  // namespace

std::string on_one_line(std::string_view text) {
  std::string line(text);
  std::replace_if(
      line.begin(), line.end(), [](char c) { return (c >= 0 && c < ' ') || c == 0x7f; }, ' ');
  return line;
}

std::string trimmed_text(std::string_view text) { return std::string(trim(text)); }

std::size_t utf16_length(std::string_view text) {
  std::size_t units = 0;
  for (const char c : text) units += (c & 0xc0) == 0x80 ? 0U : (c & 0xf8) == 0xf0 ? 2U : 1U;
  return units;
}

std::string cut_characters(std::string_view text, std::size_t most) {
  std::string whole = cut_text(text, text.size());
  if (utf16_length(whole) <= most) return whole;
  std::size_t end = 0;
  for (std::size_t units = kCutMark.size(); end < whole.size(); ++end) {
    units += utf16_length(std::string_view(whole).substr(end, 1));
    if (units > most) break;
  }
  return whole.substr(0, end).append(kCutMark);
}

std::string title_of(const Notification& notification) {
  const std::size_t firing = notification.firing();
  std::string title = firing > 0 ? "[FIRING:" + std::to_string(firing) + "]" : "[RESOLVED]";
  const Labels shared = common(notification, &Alert::labels);
  Labels named;
  const auto add = [&](std::string_view name, std::string_view value) {
    title.append(" ").append(value);
    named.set(name, value);
  };
  if (shared.contains("alertname")) add("alertname", shared.at("alertname"));
  for (const char* label : {"node", "workload", "instance"}) {
    if (shared.contains(label) && !notification.group_labels.contains(label))
      add(label, shared.at(label));
  }
  for (const auto& [name, value] : notification.group_labels) {
    if (name != "alertname" && (name != kIncident || shared.contains(kIncident))) add(name, value);
  }
  return on_one_line(title + subjects_and_causes(notification, named) +
                     workloads_down_with_node(notification));
}

std::string body_of(const Notification& notification) {
  const Notification shown = cut_to(notification, kAlertsShownMax);
  std::string text;
  for (const NotifiedAlert& one : shown.alerts) text += (text.empty() ? "" : "\n") + paragraph(one);
  if (shown.truncated == 0) return text;
  // This note comes first, because a service with a small size limit cuts off the end.
  return std::to_string(shown.alerts.size()) + " alerts follow, and there are " +
         std::to_string(shown.truncated) + " more: `muster alerts` lists all.\n\n" + text;
}

std::string cut_text(std::string_view text, std::size_t bytes_max) {
  const bool too_long = text.size() > bytes_max;
  if (too_long) {
    std::size_t end = bytes_max - std::min(bytes_max, kCutMark.size());
    while (end > 0 && (text[end] & 0xc0) == 0x80) --end;
    text = text.substr(0, end);
  }
  std::string out;
  while (!text.empty()) {
    const std::size_t good = utf8_length(text);
    out.append(text.substr(0, good)).append(good < text.size() ? "?" : "");
    text.remove_prefix(std::min(text.size(), good + 1));
  }
  return too_long ? out.append(kCutMark) : out;
}

std::string header_text(std::string_view text, std::string_view between) {
  constexpr std::size_t kWordBytes = 42;  // RFC 2047 allows 75 characters per encoded word
  std::string line = cut_text(on_one_line(text), kLineBytesMax);
  const bool plain = std::all_of(line.begin(), line.end(), [](char c) { return (c & 0x80) == 0; });
  if (plain && line.find("=?") == std::string::npos) return line;
  std::string words;
  for (std::string_view rest = line; !rest.empty();) {
    const std::string_view word = rest.substr(0, utf8_length(rest.substr(0, kWordBytes)));
    words.append(words.empty() ? "" : between)
        .append("=?UTF-8?B?")
        .append(base64(word))
        .append("?=");
    rest.remove_prefix(word.size());
  }
  return words;
}

std::vector<std::string> addresses_in(std::string_view list) {
  std::vector<std::string> all(1);
  bool quoted = false;
  for (const char c : list) {
    quoted = quoted != (c == '"');
    if (c == ',' && !quoted) all.emplace_back();
    if ((c != ',' || quoted) && (c != ' ' || !all.back().empty())) all.back() += c;
  }
  for (std::string& one : all) one.erase(one.find_last_not_of(' ') + 1);
  return all;
}

std::string addresses_text(const std::vector<std::string>& addresses) {
  std::string text;
  for (const std::string& one : addresses) {
    if (!one.empty()) text += (text.empty() ? "" : ",\r\n ") + address_text(one);
  }
  return text;
}

std::string address_text(std::string_view text) {
  std::string address = cut_text(on_one_line(text), kLineBytesMax);
  const std::size_t open = address.rfind('<');
  const bool ascii =
      std::all_of(address.begin(), address.end(), [](char c) { return (c & 0x80) == 0; });
  if (open == std::string::npos || open == 0 || ascii) return address;
  const std::string_view name = trim_end(std::string_view(address).substr(0, open));
  return header_text(unquoted_name(name), "\r\n ") + " " + address.substr(open);
}

}  // namespace muster::alerting
