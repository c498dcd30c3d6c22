#include "api/checks.h"

#include <algorithm>
#include <set>
#include <sstream>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/uptime.h"
#include "api/write_handlers.h"
#include "failover/state/decisions.h"
#include "health/checks/heartbeat.h"
#include "workloads/spec/probe_json.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kCheckEventsShownMax = 100;
constexpr std::size_t kListedWithRunsMax =
    500;  // checks; a longer list includes runs only for checks that are not passing

json runs_json(const std::vector<CheckRun>& runs) {
  json list = json::array();
  for (const CheckRun& run : runs)
    list.push_back({{"state", to_text(run.state)}, {"latency_seconds", seconds(run.took)}});
  return list;
}

// Lists the runs of the node with the median failure count, or of the worst node for a per-node
// check.
void add_runs(const CheckSpec& spec, const MasterView& master, bool lists_them, json& out) {
  double all = 0;
  double good = 0;
  std::vector<std::pair<std::ptrdiff_t, std::vector<CheckRun>>> nodes;  // failure count, runs
  each_observation(master.checks, spec.name, [&](const NodeName&, const CheckObservation& seen) {
    all += seen.report.runs;
    good += seen.report.good_runs;
    if (!lists_them || seen.report.recent.empty()) return;
    std::vector<CheckRun> runs = runs_in(seen.report.recent);
    const auto failures = std::ranges::count(runs, CheckState::Failing, &CheckRun::state);
    nodes.emplace_back(failures, std::move(runs));
  });
  std::ranges::stable_sort(nodes, {}, [](const auto& one) { return one.first; });
  out["good_runs_24h"] = all == 0 ? json() : json(good / all);
  out["recent_runs"] =
      nodes.empty()
          ? json::array()
          : runs_json(nodes[is_per_node(spec) ? nodes.size() - 1 : nodes.size() / 2].second);
}

json check_summary(const CheckRecord& record, const MasterView& master, WallTime now,
                   bool lists_runs = true) {
  const CheckSpec& spec = record.spec;
  std::vector<double> latencies;
  std::size_t nodes = 0;
  std::size_t passing = 0;
  std::string message = record.has_result() ? record.reason : "";
  each_observation(master.checks, spec.name,
                   [&](const NodeName& node, const CheckObservation& seen) {
                     const CheckReport& report = seen.report;
                     ++nodes;
                     if (report.ran_at == WallTime{}) return;
                     latencies.push_back(seconds(report.took));
                     passing += report.decided && report.state == CheckState::Passing;
                     if (message.empty() && report.state != CheckState::Passing)
                       message = node + ": " + report.message;
                   });
  if (message.empty() && !record.has_result())
    message = spec.probe.kind == ProbeKind::Heartbeat ? "waiting for the first ping"
                                                      : "waiting for the first results";
  std::ranges::sort(latencies);
  json out{{"name", spec.name},
           {"kind", to_text(spec.probe.kind)},
           {"target", target_of(spec.probe)},
           {"state", to_text(record.state)},
           {"has_result", record.has_result()},
           {"since", time_json(record.since)},
           {"since_ms", record.since.time_since_epoch().count()},
           {"message", message},
           {"severity", spec.severity},
           {"labels", spec.labels},
           {"workload", spec.workload},
           {"per_node", is_per_node(spec)},
           {"nodes_total", nodes},
           {"nodes_passing", passing},
           {"latency_seconds", latencies.empty() ? json() : json(latencies[latencies.size() / 2])},
           {"pinged_at", time_json(record.pinged_at)},
           {"started_at", time_json(record.started_at)},
           {"in_downtime", is_within(record.planned, now)}};
  add_runs(spec, master, lists_runs, out);
  add_uptime(history_of(record, now), now, out);
  return out;
}

json check_nodes(const CheckRecord& record, const MasterView& master) {
  json nodes = json::array();
  const auto add = [&](const NodeName& node, const CheckReport& report) {
    nodes.push_back(
        {{"node", node},
         {"state", to_text(report.decided ? report.state : CheckState::Unknown)},
         {"has_result", report.decided},
         {"message", report.message},
         {"action", report.action},
         {"latency_seconds", report.ran_at == WallTime{} ? json() : json(seconds(report.took))},
         {"recent_runs", runs_json(runs_in(report.recent))},
         {"ran_at", time_json(report.ran_at)},
         {"ran_at_ms", report.ran_at.time_since_epoch().count()}});
  };
  each_observation(
      master.checks, record.spec.name, [&](const NodeName& node, const CheckObservation& seen) {
        add(node, seen.absent
                      ? CheckReport{.decided = true, .message = why_checker_absent(record.spec)}
                      : seen.report);
      });
  if (master.coordinating) return nodes;
  for (const CheckVote& vote : record.votes)
    add(vote.node,
        {.decided = true, .state = vote.state, .message = vote.message, .action = vote.action});
  return nodes;
}

json check_details(const CheckRecord& record, const ViewRead& read) {
  const MasterView& master = read.master();
  json out = check_summary(record, master, read.view.now);
  out["spec"] = workloads::to_json(record.spec);
  out["nodes"] = check_nodes(record, master);
  const std::size_t checkers = out["nodes_total"];
  out["quorum"] =
      is_per_node(record.spec) || checkers == 0 ? json() : json(quorum_of(record.spec, checkers));
  out["ping_due"] =
      is_pinged(record.spec) ? time_json(health::ping_deadline(record, master.zones)) : json();
  out["days"] = days_json(history_of(record, read.view.now), read.view.now);
  json& outages = out["outages"] = json::array();
  for (const TimeSpan& one : outages_of(record, read.view.now)) {
    const bool is_open = one.until == WallTime::max();
    const char* ended = is_within(record.planned, one.from) ? "planned downtime" : "it failed";
    outages.push_back(
        outage_json({one.from, is_open ? WallTime{} : one.until, is_open ? record.reason : ended},
                    read.view.now));
  }
  out["stale"] = !master.has_leader;
  out["index"] = master.state->index;
  return out;
}

}  // namespace

ApiResponse check_list(const ViewRead& read) {
  json list = json::array();
  const auto& checks = read.state().checks;
  std::set<std::string> names;
  std::istringstream asked(read.query.text("names"));
  for (std::string name; std::getline(asked, name, ',');) names.insert(name);
  const bool has_names = read.query.has("names");
  const bool is_short = (has_names ? names.size() : checks.size()) <= kListedWithRunsMax;
  std::size_t with_runs = 0;
  for (const auto& [name, record] : checks) {
    if (has_names && !names.contains(name)) continue;
    const bool lists_runs =
        is_short || (record.state != CheckState::Passing && ++with_runs <= kListedWithRunsMax);
    list.push_back(check_summary(record, read.master(), read.view.now, lists_runs));
  }
  return listing("checks", std::move(list), read.master());
}

ApiResponse one_check(const ViewRead& read) {
  const auto record = read.state().checks.find(read.name);
  if (record == read.state().checks.end()) return name_not_found("check", read.name);
  return indexed(ok_json(check_details(record->second, read)), read.state());
}

ApiResponse why_check(const ViewRead& read) {
  const ClusterState& state = read.state();
  const std::vector<Decision> decisions = failover::decisions_about(
      state,
      [subject = "check/" + read.name](const EventRecord& event, const std::string& /*workload*/) {
        return event.subject == subject;
      });
  const auto record = state.checks.find(read.name);
  if (record == state.checks.end() && decisions.empty()) return name_not_found("check", read.name);
  json events = json::array();
  for (std::size_t i = decisions.size() - std::min(decisions.size(), kCheckEventsShownMax);
       i < decisions.size(); ++i)
    events.emplace_back(event_json(decisions[i].event))["grounds"] = decisions[i].grounds;
  return indexed(
      ok_json(
          {{"check", record == state.checks.end() ? json() : check_details(record->second, read)},
           {"events", std::move(events)},
           {"stale", !read.master().has_leader},
           {"index", state.index}}),
      state);
}

}  // namespace muster::agent
