#include "cli/doctor_findings.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <tuple>

#include <nlohmann/json.hpp>

#include "api/redaction.h"
#include "base/value_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::int64_t kClockOffsetMaxMs = 2000;
constexpr double kDiskUsedMax = 0.9;
constexpr std::int64_t kDiskPlenty = std::int64_t{20} << 30;

const json& part(const json& object, const char* key) {
  static const json nothing;
  return object.is_object() && object.contains(key) ? object[key] : nothing;
}
std::string string_at(const json& object, const char* key) {
  return part(object, key).is_string() ? part(object, key).get<std::string>() : "";
}
std::int64_t integer_at(const json& object, const char* key) {
  return part(object, key).is_number_integer() ? part(object, key).get<std::int64_t>() : 0;
}

std::string names_text(const std::set<std::string>& names) {
  constexpr std::size_t kNamedMax = 8;
  std::string text;
  std::size_t count = 0;
  for (const std::string& name : names) {
    if (++count > kNamedMax)
      return text + " and " + std::to_string(names.size() - kNamedMax) + " more";
    text += (text.empty() ? "" : ", ") + name;
  }
  return text;
}

class Examination {
 public:
  explicit Examination(const json& report)
      : report_(report), diagnoses_(part(report, "diagnosis")) {}

  std::vector<Finding> run() && {
    unanswered();
    ports();
    for (const auto& [node, diagnosis] : diagnoses_.items()) {
      clock(node, diagnosis);
      disks(node, diagnosis);
    }
    node_losses();
    receivers();
    return std::move(found_);
  }

 private:
  [[nodiscard]] const json& list(const char* name) const { return part(part(report_, name), name); }
  void add(std::string kind, std::string problem, std::string remedy) {
    const auto is_same = [&](const Finding& one) { return one.problem == problem; };
    if (std::ranges::none_of(found_, is_same))
      found_.push_back({std::move(kind), std::move(problem), std::move(remedy)});
  }

  void unanswered() {
    for (const json& node : list("nodes")) {
      const std::string name = string_at(node, "name");
      const std::string why = string_at(part(report_, "unanswered"), name.c_str());
      if (!why.empty() && string_at(node, "state") == "alive")
        add("node", (name + " was not examined: ").append(why), "run `muster doctor` on " + name);
    }
  }

  void ports() {
    // Maps node, port, protocol and purpose to the nodes that cannot reach the port, and the error.
    using Port = std::tuple<std::string, std::int64_t, std::string, std::string>;
    std::map<Port, std::pair<std::set<std::string>, std::string>> closed;
    for (const auto& [from, diagnosis] : diagnoses_.items()) {
      for (const json& one : part(diagnosis, "connections")) {
        if (string_at(one, "failure").empty()) continue;
        const std::string workload = string_at(one, "workload");
        // Only the workload's own node can test whether the program accepts TCP at all.
        if (!workload.empty() && !diagnoses_.contains(string_at(one, "node"))) continue;
        auto& [nodes, why] =
            closed[{string_at(one, "node"), integer_at(one, "port"), string_at(one, "protocol"),
                    workload.empty() ? string_at(one, "purpose") : "workload " + workload}];
        nodes.insert(from);
        why = string_at(one, "failure");
      }
    }
    for (const auto& [port, failed] : closed) {
      const auto& [node, number, protocol, purpose] = port;
      // If the node cannot reach its own port, the program does not accept TCP there, and no
      // firewall is to blame.
      if (failed.first.contains(node)) continue;
      const std::string named = "port " + std::to_string(number) + " " + protocol;
      add("port",
          (named + " of ").append(node).append(" (").append(purpose) + ") cannot be reached from " +
              names_text(failed.first) + ": " + failed.second,
          "open " + named +
              " between the nodes; INSTALLING.md has rules for nftables, ufw and firewalld");
    }
  }

  void clock(const std::string& node, const json& diagnosis) {
    const std::int64_t offset = integer_at(diagnosis, "clock_offset_ms");
    if (offset > kClockOffsetMaxMs || offset < -kClockOffsetMaxMs) {
      add("clock",
          "the clock of " + node + " is " +
              value_text(std::abs(static_cast<double>(offset)) / 1000, "s") +
              (offset > 0 ? " ahead of" : " behind") + " the coordinator's",
          "run a time service on both, such as systemd-timesyncd or chrony");
    }
  }

  void disks(const std::string& node, const json& diagnosis) {
    // Identifies each disk by its size, because two paths may be on one disk.
    std::set<std::int64_t> sizes;
    for (const json& disk : part(diagnosis, "disks")) {
      const std::int64_t free = integer_at(disk, "available_bytes");
      const auto used = static_cast<double>(integer_at(disk, "used_bytes"));
      const double size = used + static_cast<double>(free);
      if (used <= kDiskUsedMax * size || free > kDiskPlenty ||
          !sizes.insert(static_cast<std::int64_t>(size) >> 26).second)
        continue;
      add("disk",
          "the disk of " + string_at(disk, "path") + " on " + node + " has " +
              value_text(static_cast<double>(free), "bytes") + " left of " +
              value_text(size, "bytes"),
          "free some space: with a full data directory a node starts nothing, and a master stores "
          "nothing");
    }
  }

  void node_losses() {
    for (const json& workload : list("workloads")) {
      std::set<std::string> nodes;
      for (const json& one : part(workload, "instances")) {
        if (string_at(one, "phase") == "ready" && part(one, "lost") != true)
          nodes.insert(string_at(one, "node"));
      }
      if (nodes.size() != 1 || part(workload, "job") == true) continue;
      const std::string name = string_at(workload, "name");
      const json& plan = part(part(report_, "plans"), nodes.begin()->c_str());
      const auto is_placed = [&](const json& step) {
        return string_at(step, "workload") == name && string_at(step, "action") == "place";
      };
      const json& steps = part(plan, "steps");
      if (plan.is_null() || part(plan, "quorum_lost") == true ||
          std::any_of(steps.begin(), steps.end(), is_placed))
        continue;
      add("failover", "workload " + name + " would not survive the loss of " + *nodes.begin(),
          "`muster plan --node-fails " + *nodes.begin() + "` says why no other node takes it");
    }
  }

  void receivers() {
    for (const auto& [node, diagnosis] : diagnoses_.items()) {
      for (const json& one : part(diagnosis, "receivers")) {
        if (string_at(one, "failure").empty()) continue;
        add("receiver",
            "receiver " + string_at(one, "name") + " cannot be reached from " + node + ": " +
                string_at(one, "failure"),
            "check its address, and try it with `muster alerts test`");
      }
    }
  }

  const json& report_;
  const json& diagnoses_;
  std::vector<Finding> found_;
};

// Keys of specs and settings whose values users choose freely.
constexpr std::array<std::string_view, 16> kRedactedKeys{
    "env",   "headers",   "httpHeaders", "command", "postStart", "preStop", "promote", "demote",
    "check", "onAcquire", "onRelease",   "run",     "body",      "send",    "url",     "path"};

// Sections whose messages may quote the output of programs, their paths, or URLs.
constexpr std::array<std::string_view, 9> kQuotingSections{"problems",  "findings", "workloads",
                                                           "events",    "alerts",   "alert_details",
                                                           "failovers", "services", "plans"};
// Keys in those sections whose values do not start with muster's own text, and are removed
// entirely.
constexpr std::array<std::string_view, 5> kQuotedKeys{"probe", "output", "annotations", "summary",
                                                      "description"};

// Keeps the text up to the first colon, path or quotation, and redacts the rest.
std::string without_quotations(const std::string& text) {
  const std::size_t mark = std::min(text.find(": "), text.find_first_of("/\"\n"));
  if (mark == text.npos) return text;
  const std::size_t end = text[mark] == ':' ? mark + 1 : text.rfind(' ', mark);
  return end == text.npos ? "<redacted>" : text.substr(0, end) + " <redacted>";
}

void redact_below(json& value, bool in_spec, bool quotes) {
  if (value.is_string()) value = without_secrets(value.get<std::string>());
  if (value.is_string() && quotes) value = without_quotations(value.get<std::string>());
  if (!value.is_structured()) return;
  if (string_at(value, "key").starts_with("alerts.receivers") ||
      string_at(value, "key") == "alerts")
    value["value"] = "<redacted>";
  for (const char* annotation : {"title", "cause", "problem", "affected"}) {
    if (quotes && string_at(value, "kind").starts_with("alert") && value.contains(annotation))
      value[annotation] = "<redacted>";
  }
  for (const auto& item : value.items()) {
    const auto is_in = [&](const auto& keys) { return std::ranges::count(keys, item.key()) != 0; };
    if ((in_spec && is_in(kRedactedKeys)) || (quotes && is_in(kQuotedKeys)))
      item.value() = "<redacted>";
    redact_below(item.value(), in_spec || item.key() == "spec", quotes || is_in(kQuotingSections));
  }
}

}  // namespace

std::vector<Finding> evaluate_tests(const json& report) { return Examination(report).run(); }

void redact(json& report) { redact_below(report, false, false); }

}  // namespace muster::agent
