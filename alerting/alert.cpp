#include "alerting/alert.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/text.h"

namespace muster::alerting {
namespace {

AlertSource source_of(const AlertRecord& record) {
  return record.source == AlertSource::Unspecified ? AlertSource::Cluster : record.source;
}

WallTime acknowledged_until(const AlertRecord& record) {
  return record.acknowledged ? record.acknowledged->until : WallTime{};
}

}  // namespace

std::string go_quoted(std::string_view text) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (c == '\t') {
      out += "\\t";
    } else if (c == '\r') {
      out += "\\r";
    } else if (byte < 0x20 || byte == 0x7f) {
      out += "\\x";
      out += kHexDigits[byte >> 4];
      out += kHexDigits[byte & 0xf];
    } else {
      out += c;
    }
  }
  out += '"';
  return out;
}

Alert alert_of(const AlertRecord& record) {
  return {.labels = record.labels,
          .annotations = record.annotations,
          .starts_at = record.starts_at,
          .source = source_of(record),
          .acknowledged_until = acknowledged_until(record),
          .generator_url = record.generator_url};
}

bool same_alert(const AlertRecord& one, const AlertRecord& other) {
  return one.labels == other.labels && one.annotations == other.annotations &&
         one.starts_at == other.starts_at && source_of(one) == source_of(other) &&
         acknowledged_until(one) == acknowledged_until(other) &&
         one.generator_url == other.generator_url;
}

AlertRecord record_of(const Alert& alert) {
  return {alert.labels, alert.annotations, alert.starts_at};
}

std::string_view instance_of(const Alert& alert) {
  if (alert.source == AlertSource::Outside) return text_in(alert.labels, "instance");
  for (const char* name : {"instance", "node", "workload", "check", "cluster"}) {
    if (const std::string_view value = text_in(alert.labels, name); !value.empty()) return value;
  }
  return {};
}

std::string incident_of(const Alert& alert) {
  const auto label = [&](std::string_view name) { return text_in(alert.labels, name); };
  const bool is_own = alert.source == AlertSource::Cluster;
  if (is_own && alert.annotations.contains(kIncident))
    return std::string(alert.annotations.at(kIncident));
  if (instance_of(alert).empty()) return "";
  if (alert.source == AlertSource::Node) return group_key(alert.labels, "");
  const bool by_subject = is_own && (!label("check").empty() || !label("workload").empty());
  std::string incident(by_subject ? "" : label("alertname"));
  for (const char* name :
       {"check", "workload", "node", "instance", "component", "integration", "severity"}) {
    if (label(name).empty()) continue;
    incident.append(incident.empty() ? "" : " ").append(name).append("=").append(label(name));
  }
  return incident;
}

Labels group_labels(const Labels& labels, const std::vector<std::string>& group_by) {
  std::vector<Labels::value_type> group;
  for (const std::string& name : group_by) {
    if (const auto found = labels.find(name); found != labels.end()) group.push_back(*found);
  }
  return Labels(group);
}

std::string group_key(const Labels& group, std::string_view route) {
  std::string key;
  key.reserve(route.size() + group.bytes());
  key.append(route).append(":{");
  for (const auto& [name, value] : group) {
    if (key.back() != '{') key += ", ";
    key.append(name).append("=").append(go_quoted(value));
  }
  key += '}';
  return key;
}

Priority priority_of(const Alert& alert) {
  using enum Priority;
  static constexpr auto kSeverities =
      std::to_array<std::pair<std::string_view, Priority>>({{"critical", Critical},
                                                            {"emergency", Critical},
                                                            {"fatal", Critical},
                                                            {"page", Critical},
                                                            {"error", Error},
                                                            {"high", Error},
                                                            {"major", Error},
                                                            {"warning", Warning},
                                                            {"warn", Warning},
                                                            {"medium", Warning},
                                                            {"minor", Warning},
                                                            {"info", Info},
                                                            {"low", Info},
                                                            {"none", Info}});
  const std::string_view severity = text_in(alert.labels, "severity");
  for (const auto& [name, priority] : kSeverities) {
    if (equal_ignoring_case(name, severity)) return priority;
  }
  return Unrated;
}

}  // namespace muster::alerting
