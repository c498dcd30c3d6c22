#include "agent/cli/doctor_findings.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <tuple>

#include <nlohmann/json.hpp>

#include "agent/api/response.h"
#include "agent/api/secrets.h"
#include "base/value_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using std::chrono::milliseconds;

constexpr std::int64_t kClockOffsetMaxMs = 2000;
constexpr std::int64_t kDayMs = 86'400'000;
constexpr std::int64_t kCaWarningMs = 90 * kDayMs;
constexpr std::int64_t kSnapshotDelayMs = 15'000;  // a master looks every five seconds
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
    quorum();
    nodes();
    ports();
    for (const auto& [node, diagnosis] : diagnoses_.items()) {
      clock_and_certificate(node, diagnosis);
      disks_and_parts(node, diagnosis);
    }
    versions();
    workloads();
    node_losses();
    receivers();
    snapshots();
    return std::move(found_);
  }

 private:
  [[nodiscard]] const json& list(const char* name) const { return part(part(report_, name), name); }
  void add(std::string kind, std::string problem, std::string remedy) {
    const auto is_same = [&](const Finding& one) { return one.problem == problem; };
    if (std::ranges::none_of(found_, is_same))
      found_.push_back({std::move(kind), std::move(problem), std::move(remedy)});
  }

  void quorum() {
    std::size_t voters = 0;
    std::set<std::string> down;
    for (const json& master : list("masters")) {
      if (string_at(master, "role") == "joining") continue;
      ++voters;
      if (string_at(master, "member") != "alive" || part(master, "disk_failing") == true)
        down.insert(string_at(master, "name"));
    }
    const std::string which = down.empty() ? "" : " (down: " + names_text(down) + ")";
    if (voters == 0 || part(part(report_, "masters"), "stale") == true) {
      add("quorum",
          "no coordinator answers" + which + ": nothing fails over, and nothing can be changed",
          "start the masters that are down; if most are lost for good, see `muster help recover`");
    } else if (voters - down.size() <= voters / 2 + 1 && list("nodes").size() > 1) {
      add("quorum", "the loss of one more master ends the quorum" + which,
          down.empty() ? "run three or five masters: `muster token create --role master`"
                       : "start or replace the masters that are down");
    } else if (voters % 2 == 0 && down.empty()) {
      add("quorum",
          std::to_string(voters) + " masters survive no more losses than " +
              std::to_string(voters - 1),
          "add or remove one: `muster masters`");
    }
    if (part(part(report_, "brake"), "engaged") == true)
      add("brake", "the brake is engaged: instances of failed nodes are not moved",
          "see `muster brake`, then `muster brake release`");
  }

  // True: it has.
  bool certificate_expired(const std::string& node) {
    const json& one = part(part(part(report_, "nodes"), "expired_certificates"), node.c_str());
    if (!one.is_object()) return false;
    add("certificate", "the certificate of " + node + " expired at " + string_at(one, "expired"),
        string_at(one, "remedy"));
    return true;
  }

  void nodes() {
    std::set<std::string> known;
    for (const json& node : list("nodes")) {
      const std::string name = string_at(node, "name");
      const std::string state = string_at(node, "state");
      if (state == "alive" && part(node, "registered") == true) known.insert(name);
      if (!known.contains(name)) certificate_expired(name);
      if (state != "alive" && string_at(node, "maintenance") == "none") {
        add("node", ("node " + name + " has the state ").append(state),
            "start it; if it is gone for good, `muster node forget " + name + "`");
      }
      for (const json& condition : part(node, "conditions"))
        add("node", "node " + name + " is unhealthy: " + string_at(condition, "text"),
            "see `journalctl -u muster` on " + name);
    }
    for (const json& member : list("members")) {
      const std::string name = string_at(member, "name");
      if (string_at(member, "state") != "alive" || known.contains(name) ||
          list("nodes").is_null() || certificate_expired(name))
        continue;
      add("node", name + " answers gossip, but is not registered with the coordinator",
          "let it reach the RPC port of the masters (7947 TCP); `muster doctor` on " + name +
              " says more");
    }
    for (const auto& [name, why] : part(report_, "unanswered").items()) {
      if (known.contains(name))
        add("node", name + " was not examined: " + (why.is_string() ? why.get<std::string>() : ""),
            "run `muster doctor` on " + name);
    }
  }

  void ports() {
    // By node, port, protocol and purpose: who cannot reach it, and why.
    using Port = std::tuple<std::string, std::int64_t, std::string, std::string>;
    std::map<Port, std::pair<std::set<std::string>, std::string>> closed;
    for (const auto& [from, diagnosis] : diagnoses_.items()) {
      for (const json& one : part(diagnosis, "connections")) {
        if (string_at(one, "failure").empty()) continue;
        const std::string workload = string_at(one, "workload");
        auto& [nodes, why] =
            closed[{string_at(one, "node"), integer_at(one, "port"), string_at(one, "protocol"),
                    workload.empty() ? string_at(one, "purpose") : "workload " + workload}];
        nodes.insert(from);
        why = string_at(one, "failure");
      }
    }
    for (const auto& [port, failed] : closed) {
      const auto& [node, number, protocol, purpose] = port;
      if (failed.first.contains(node)) continue;  // the program itself takes no TCP there
      const std::string named = "port " + std::to_string(number) + " " + protocol;
      add("port",
          (named + " of ").append(node).append(" (").append(purpose) + ") cannot be reached from " +
              names_text(failed.first) + ": " + failed.second,
          "open " + named +
              " between the nodes; INSTALLING.md has rules for nftables, ufw and firewalld");
    }
  }

  void clock_and_certificate(const std::string& node, const json& diagnosis) {
    const std::int64_t now = integer_at(diagnosis, "now_ms");
    const std::int64_t offset = integer_at(diagnosis, "clock_offset_ms");
    if (offset > kClockOffsetMaxMs || offset < -kClockOffsetMaxMs) {
      add("clock",
          "the clock of " + node + " is " +
              value_text(std::abs(static_cast<double>(offset)) / 1000, "s") +
              (offset > 0 ? " ahead of" : " behind") + " the coordinator's",
          "run a time service on both, such as systemd-timesyncd or chrony");
    }
    const auto day_of = [](std::int64_t at) { return rfc3339(WallTime(milliseconds(at))); };
    const std::int64_t ends = integer_at(diagnosis, "certificate_ends_ms");
    if (ends != 0 && ends < now + integer_at(diagnosis, "certificate_life_ms") / 6) {
      add("certificate",
          "the certificate of " + node + " expires at " + day_of(ends) + ", and was not renewed",
          "`journalctl -u muster` on " + node +
              " says why; after it has expired, join the node again");
    }
    const std::int64_t ca_ends = integer_at(diagnosis, "ca_ends_ms");
    if (ca_ends != 0 && ca_ends < now + kCaWarningMs)
      add("certificate", "the cluster's CA expires at " + day_of(ca_ends), "`muster ca rotate`");
  }

  void disks_and_parts(const std::string& node, const json& diagnosis) {
    std::set<std::int64_t> sizes;  // two paths may be on one disk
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
    for (const json& one : part(diagnosis, "parts")) {
      if (string_at(one, "failure").empty()) continue;
      add("part", string_at(one, "name") + " on " + node + ": " + string_at(one, "failure"),
          "see TROUBLESHOOTING.md, and `journalctl -u muster` on " + node);
    }
  }

  void versions() {
    std::map<std::string, std::set<std::string>> nodes;
    for (const json& node : list("nodes")) {
      if (string_at(node, "state") == "alive")
        nodes[string_at(node, "version")].insert(string_at(node, "name"));
    }
    std::string text;
    for (const auto& [version, names] : nodes)
      text += (text.empty() ? "" : "; ") + version + " on " + names_text(names);
    if (nodes.size() > 1)
      add("version", "the nodes run different versions: " + text,
          "finish the upgrade, masters first");
  }

  void workloads() {
    for (const json& workload : list("workloads")) {
      const std::string name = string_at(workload, "name");
      const auto is_done = [](const json& one) {
        return string_at(one, "phase") == "done" && part(one, "failed") != true;
      };
      const json& instances = part(workload, "instances");
      const std::int64_t ready = integer_at(workload, "ready");
      const std::int64_t wanted = integer_at(workload, "wanted");
      if (part(workload, "job") == true ||
          ready + std::count_if(instances.begin(), instances.end(), is_done) >= wanted)
        continue;
      add("workload",
          "workload " + name + " has " + std::to_string(ready) + " of " + std::to_string(wanted) +
              " instances ready",
          "`muster workloads " + name + "` says why");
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
    bool is_known = false;
    bool has_any = false;
    const std::string test = "check its address, and try it with `muster alerts test`";
    for (const auto& [node, diagnosis] : diagnoses_.items()) {
      is_known = is_known || part(diagnosis, "snapshots").is_object();  // of a master
      for (const json& one : part(diagnosis, "receivers")) {
        has_any = true;
        if (string_at(one, "failure").empty()) continue;
        add("receiver",
            "receiver " + string_at(one, "name") + " cannot be reached from " + node + ": " +
                string_at(one, "failure"),
            test);
      }
    }
    if (is_known && !has_any)
      add("receiver", "no alert reaches anybody: there is no receiver",
          "add one with `muster alerts apply`; see ALERTING.md");
    for (const json& details : part(report_, "alert_details")) {
      for (const json& way : part(details, "ways")) {
        if (!string_at(way, "problem").empty())
          add("receiver",
              "receiver " + string_at(way, "way") + " fails: " + string_at(way, "problem"), test);
      }
    }
  }

  // A master takes none while nothing changes.
  void snapshots() {
    std::int64_t changed = 0;
    for (const json& event : list("events"))
      changed = std::max(changed, integer_at(event, "at_ms"));
    std::string problem;
    for (const auto& [node, diagnosis] : diagnoses_.items()) {
      const json& kept = part(diagnosis, "snapshots");
      if (!kept.is_object()) continue;
      const std::int64_t now = integer_at(diagnosis, "now_ms");
      const std::int64_t newest = integer_at(kept, "newest_ms");
      const std::int64_t interval = integer_at(kept, "interval_ms");
      const std::int64_t due = std::max(newest == 0 ? 0 : std::max(newest + interval, changed),
                                        integer_at(diagnosis, "started_ms"));
      if (interval != 0 &&
          (newest >= std::max<std::int64_t>(changed, 1) || now < due + kSnapshotDelayMs))
        return;
      if (interval == 0 && now < newest + kDayMs) return;
      problem = interval == 0 ? "snapshots.interval is 0"
                              : node + " has written none to " + string_at(kept, "directory");
    }
    if (!problem.empty()) {
      add("snapshot", "no master has a recent snapshot: " + problem,
          "set snapshots.interval and a snapshots.dir that can be written; `muster snapshot save` "
          "takes one now");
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

// Sections whose sentences may quote what programs print, their paths, or URLs.
constexpr std::array<std::string_view, 7> kQuotingSections{
    "workloads", "events", "alerts", "alert_details", "failovers", "services", "plans"};
// Their keys whose values do not begin with words of muster.
constexpr std::array<std::string_view, 4> kQuotedKeys{"probe", "annotations", "summary",
                                                      "description"};

// Up to the first colon, path or quotation.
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
  for (const auto& item : value.items()) {
    const auto is_in = [&](const auto& keys) { return std::ranges::count(keys, item.key()) != 0; };
    if ((in_spec && is_in(kRedactedKeys)) || (quotes && is_in(kQuotedKeys)))
      item.value() = "<redacted>";
    redact_below(item.value(), in_spec || item.key() == "spec", quotes || is_in(kQuotingSections));
  }
}

}  // namespace

std::vector<Finding> find_problems(const json& report) { return Examination(report).run(); }

void redact(json& report) { redact_below(report, false, false); }

}  // namespace muster::agent
