// `muster failovers`: shows the timing of each failover, from the last contact with the failed node
// until the replacement instances are ready.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <memory>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::array kFailoverSteps{"last_heard", "suspected", "failed", "elected",
                                    "placed",     "started",   "ready"};

// Formats the time from the earliest known step to `step`.
std::string time_since_first_step(const json& failover, const char* step) {
  if (!field(failover, step).is_object()) return "-";
  std::int64_t first = number(field(failover, step), "at_ms");
  const std::int64_t at = first;
  for (const char* other : kFailoverSteps) {
    if (field(failover, other).is_object())
      first = std::min(first, number(field(failover, other), "at_ms"));
  }
  char text[32];
  std::snprintf(text, sizeof text, "+%.2fs", static_cast<double>(at - first) / 1000);
  return text;
}

std::string failovers_table(const json& body) {
  const std::vector<json> all = objects(body, "failovers");
  if (all.empty()) return stale_line(body) + "no such failure was recorded in the last week\n";
  TextTable table({"NODE", "LAST HEARD", "SUSPECTED", "FAILED", "ELECTED", "PLACED", "STARTED",
                   "READY", "MOVED", "NOT MOVED", "FAILED AT"});
  for (const json& one : all) {
    std::vector<std::string> row{text(one, "node")};
    for (const char* step : kFailoverSteps) row.push_back(time_since_first_step(one, step));
    row.push_back(digits(one, "moved"));
    row.push_back(number(one, "waiting") == 0 ? "-" : digits(one, "waiting"));
    row.push_back(moment(field(one, "failed"), "at"));
    table.add(std::move(row));
  }
  table.drop_unused({"LAST HEARD", "ELECTED", "NOT MOVED"});
  return stale_line(body) + table.text();
}

std::string failovers_with_evidence(const json& body) {
  std::string out = failovers_table(body);
  for (const json& one : objects(body, "failovers")) {
    out += "\n";
    for (const char* name : kFailoverSteps) {
      const json& step = field(one, name);
      if (!step.is_object()) continue;
      std::string label = name;
      std::replace(label.begin(), label.end(), '_', ' ');
      out += moment(step, "at") + "  " + label + "\n";
      for (const json& line : field(step, "evidence")) {
        if (line.is_string()) out += wrapped(shown(line.get<std::string>()), 4);
      }
    }
  }
  return out;
}

}  // namespace

void add_failovers(CLI::App& app, Chosen& chosen) {
  struct Typed {
    std::string node;
    unsigned limit = 50;
  };
  const auto typed = std::make_shared<Typed>();
  CLI::App* command = add_command(
      app, chosen, "failovers", "List node failures with the duration of each failover step",
      [typed](const Target& target) {
        const std::string path = "/v1/failovers?limit=" + std::to_string(typed->limit);
        if (typed->node.empty()) return show(target, path, failovers_table);
        return show(target, path + "&node=" + percent_encoded(typed->node),
                    failovers_with_evidence);
      });
  command->add_option("node", typed->node, "show only this node's failures, with the evidence")
      ->type_name(kNodeName);
  command->add_option("--limit", typed->limit, "number of failures to show")
      ->check(CLI::Range(1U, 1000U))
      ->capture_default_str();
  add_watch(*command, chosen);
}

}  // namespace muster::agent
