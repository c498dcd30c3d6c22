#include "api/live_rows.h"

#include <algorithm>
#include <initializer_list>

#include <nlohmann/json.hpp>

#include "api/access.h"
#include "api/alerts.h"
#include "api/api.h"
#include "api/json.h"
#include "api/live_causes.h"
#include "api/masters.h"
#include "api/problems.h"
#include "api/workloads.h"
#include "base/json_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// Silences and acknowledgements expire, so alerts are examined at this interval, plus one
// millisecond per alert.
constexpr std::chrono::seconds kAlertRefreshInterval{1};
// That interval also grows by one millisecond per this many nodes, instances and checks.
constexpr std::size_t kRecordsPerMillisecond = 50;
constexpr std::size_t kReasonsShown = 3;  // a workload may have one reason for each node
constexpr std::size_t kSummaryBytesShown = 1024;
constexpr std::size_t kRunbookBytesMax = 512;

// Picks the newer entry of a pair from CowMap::changes_since().
template <class Entry>
const Entry& newest_of(const Entry* was, const Entry* is) {
  CHECK(was != nullptr || is != nullptr);
  return is != nullptr ? *is : *was;
}

std::string row_of(json all, std::initializer_list<const char*> shown) {
  json row = json::object();
  for (const char* field : shown) row[field] = std::move(all[field]);
  return write_json(row);
}

std::string cluster_row(const View& view, std::size_t alerts) {
  const MasterView& master = *view.master;
  return write_json({{"coordinator", master.has_leader ? view.coordinator : ""},
                     {"term", master.term},
                     {"quorum", master.has_leader},
                     {"alerts", alerts},
                     {"brake_engaged", master.state->brake.has_value()}});
}

std::string node_row(const MasterView& master, const NodeRecord& node) {
  const NodeName& name = node.info.name;
  json all = node_json(node, placements_on(*master.state, name));
  const auto blocked = master.unreachable.find(name);
  all["blocked"] = blocked == master.unreachable.end() ? json() : json(blocked->second);
  return row_of(std::move(all), {"state", "since_ms", "zone", "version", "master", "registered",
                                 "parting", "maintenance", "capacity", "reserved", "instances",
                                 "address", "labels", "taints", "conditions", "blocked"});
}

std::string workload_row(const MasterView& master, const std::string& name,
                         const Placements& placed) {
  json all = workload_summary(master, name, placed);
  json& reasons = all["unplaceable"];
  while (reasons.size() > kReasonsShown) reasons.erase(reasons.size() - 1);
  all["rollout_state"] = all["rollout"].is_object() ? all["rollout"]["state"] : json();
  all["done"] = std::count_if(placed.begin(), placed.end(), [](const Placement* placement) {
    return placement->status.phase == Phase::Done && !placement->status.failed &&
           placement->wanted == Wanted::Run;
  });
  const auto job = master.state->jobs.find(name);
  const JobRun* last = job == master.state->jobs.end() ? nullptr : job->second.last_ended();
  all["last_run"] = last == nullptr ? json() : json(to_text(last->state));
  all["failure"] = workload_failure(placed, last);
  all["rollout_failure"] = rollout_failure(*master.state, name);
  all["lost_on"] = nodes_lost(placed);
  return row_of(std::move(all), {"wanted", "ready", "done", "revision", "job", "last_run",
                                 "unplaceable", "waiting", "unmanaged", "has_active", "active_node",
                                 "rollout_state", "failure", "rollout_failure", "lost_on"});
}

std::string alert_row(ShownAlert& one, WallTime now) {
  const alerting::Labels annotations = std::exchange(one.alert.annotations, {});
  const std::string_view summary = text_in(annotations, "summary");
  json all = alert_json(one, now);
  const std::string_view description =
      text_in(annotations, "description").substr(0, kSummaryBytesShown);
  all["summary"] = summary.empty() ? description : summary.substr(0, kSummaryBytesShown);
  all["description"] = summary.empty() ? std::string_view() : description;
  const std::string_view runbook = text_in(annotations, "runbook_url");
  all["runbook_url"] = runbook.size() <= kRunbookBytesMax ? runbook : std::string_view();
  return row_of(std::move(all), {"labels", "summary", "description", "runbook_url", "state",
                                 "starts_ms", "silenced_by", "acknowledged"});
}

bool changes_quickly(const CheckRecord& record, WallTime now) {
  return record.state != CheckState::Passing ||
         (!record.hours.empty() && now - record.first_result_at < std::chrono::days(1));
}

}  // namespace

void LiveRows::follow(const View& view) {
  const MasterView& master = *view.master;
  const ClusterState& state = *master.state;
  LiveBoard::Rows masters;
  for (const ServerView& server : master.servers) {
    masters[server.name] =
        row_of(master_json(view, server), {"role", "member", "lag", "disk_failing"});
  }
  board_.replace(LiveTopic::Masters, std::move(masters));
  Touched touched = follow_instances(state);
  follow_nodes(master, touched);
  follow_workloads(master, touched);
  follow_events(state);
  follow_checks(state, view.now);
  follow_users(state);
  // Finding problems reads all records, so a large cluster does it less often.
  const std::size_t records = state.nodes.size() + state.placements.size() + state.checks.size();
  const WallTime::duration age = std::chrono::abs(view.now - alerts_at_);
  problems_due_ = problems_due_ || state.index != before_->index;
  if (!state.alerts.shares_all_with(before_->alerts) || state.silences != before_->silences ||
      age >= (problems_due_ ? WallTime::duration{0} : kAlertRefreshInterval) +
                 WallTime::duration(alerts_ + records / kRecordsPerMillisecond))
    follow_alerts(view);
  board_.put(LiveTopic::Cluster, view.cluster, cluster_row(view, alerts_));
  before_ = master.state;
  waits_ = master.waits;
}

LiveRows::Touched LiveRows::follow_instances(const ClusterState& state) {
  Touched touched;
  state.placements.changes_since(before_->placements, [&](const auto* was, const auto* is) {
    const Placement& placement = newest_of(was, is).second;
    touched.nodes.insert(placement.node);
    touched.workloads.insert(placement.workload);
    std::string row;
    if (is != nullptr) {
      json all = instance_json(placement, state);
      all["workload"] = placement.workload;
      row = row_of(std::move(all),
                   {"workload", "node", "phase", "lost", "failed", "restarts", "at_ms"});
    }
    board_.put(LiveTopic::Instances, std::to_string(placement.instance), std::move(row));
  });
  return touched;
}

void LiveRows::follow_nodes(const MasterView& master, Touched& touched) {
  const ClusterState& state = *master.state;
  state.nodes.changes_since(before_->nodes, [&](const auto* was, const auto* is) {
    touched.nodes.insert(newest_of(was, is).first);
  });
  if (unreachable_ != master.unreachable) {
    for (const auto& [name, why] : unreachable_) touched.nodes.insert(name);
    unreachable_ = master.unreachable;
    for (const auto& [name, why] : unreachable_) touched.nodes.insert(name);
  }
  for (const std::string& name : touched.nodes) {
    const auto node = state.nodes.find(name);
    board_.put(LiveTopic::Nodes, name,
               node == state.nodes.end() ? "" : node_row(master, node->second));
  }
}

void LiveRows::follow_workloads(const MasterView& master, Touched& touched) {
  const ClusterState& state = *master.state;
  std::set<std::string>& names = touched.workloads;
  const auto add = [&](const auto* was, const auto* is) { names.insert(newest_of(was, is).first); };
  state.workloads.changes_since(before_->workloads, add);
  state.jobs.changes_since(before_->jobs, add);
  state.unplaceable.changes_since(before_->unplaceable, add);
  const Waits none;
  (master.waits ? *master.waits : none).changes_since(waits_ ? *waits_ : none, add);
  if (!state.nodes.shares_all_with(before_->nodes)) {
    for (const auto& [name, record] : state.workloads) {
      if (record.spec.on_every_node) names.insert(name);
    }
  }
  for (const std::string& name : names) {
    const Placements placed = placements_of(*master.state, name);
    const bool gone = placed.empty() && !state.workloads.contains(name);
    board_.put(LiveTopic::Workloads, name, gone ? "" : workload_row(master, name, placed));
  }
}

void LiveRows::follow_alerts(const View& view) {
  alerts_at_ = view.now;
  LiveBoard::Rows rows;
  std::vector<ShownAlert> all = alerts_now(view);
  alerts_ = all.size();
  problems_due_ = false;
  board_.put(LiveTopic::Problems, view.cluster, write_json(problems_json(view, all)));
  std::stable_partition(all.begin(), all.end(), [](const ShownAlert& one) {
    return text_in(one.alert.labels, "severity") == "critical";
  });
  std::stable_partition(all.begin(), all.end(),
                        [](const ShownAlert& one) { return one.state == "active"; });
  for (std::size_t i = 0; i < std::min(all.size(), kAlerts); ++i)
    rows[all[i].id] = alert_row(all[i], view.now);
  board_.replace(LiveTopic::Alerts, std::exchange(rows, {}));
  for (const auto& [id, silence] : view.master->state->silences) {
    rows[id] = row_of(silence_json(id, silence, view.now),
                      {"state", "matchers", "starts_ms", "ends_ms", "created_by", "comment"});
  }
  board_.replace(LiveTopic::Silences, std::move(rows));
  board_.replace(LiveTopic::Receivers, failing_receivers(*view.master));
}

void LiveRows::follow_events(const ClusterState& state) {
  if (state.next_event == before_->next_event) return;
  LiveBoard::Rows rows;
  for (auto event = state.events.rbegin(); event != state.events.rend() && rows.size() < kEvents;
       ++event) {
    rows[std::to_string(event->sequence)] =
        row_of(event_json(*event), {"at_ms", "kind", "subject", "text", "workload"});
  }
  board_.replace(LiveTopic::Events, std::move(rows));
}

// Uptime changes as time passes, so the row of a check is also rebuilt every minute while the check
// is not passing or has had downtime on its first day, and every hour otherwise.
void LiveRows::follow_checks(const ClusterState& state, WallTime now) {
  using std::chrono::floor;
  std::set<std::string> names;
  state.checks.changes_since(before_->checks, [&](const auto* was, const auto* is) {
    names.insert(newest_of(was, is).first);
  });
  if (floor<std::chrono::hours>(now) != floor<std::chrono::hours>(checks_at_)) {
    for (const auto& [name, record] : state.checks) names.insert(name);
  } else if (floor<std::chrono::minutes>(now) != floor<std::chrono::minutes>(checks_at_)) {
    names.insert(checks_changing_.begin(), checks_changing_.end());
  }
  checks_at_ = now;
  for (const std::string& name : names) {
    const auto found = state.checks.find(name);
    const bool exists = found != state.checks.end();
    checks_changing_.erase(name);
    if (exists && changes_quickly(found->second, now)) checks_changing_.insert(name);
    board_.put(LiveTopic::Checks, name, exists ? check_row(found->second, now) : "");
  }
}

void LiveRows::follow_users(const ClusterState& state) {
  if (state.tokens == before_->tokens) return;
  LiveBoard::Rows rows;
  for (const auto& [id, token] : state.tokens) {
    if (token.kind == TokenKind::Api && !token.description.empty())
      rows[id] = write_json({{"name", token.description}});
  }
  board_.replace(LiveTopic::Users, std::move(rows));
}

}  // namespace muster::agent
