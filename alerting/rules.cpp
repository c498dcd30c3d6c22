#include "alerting/rules.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "alerting/availability_rules.h"
#include "alerting/workload_troubles.h"
#include "base/model/instance_index.h"
#include "base/model/restart_escalation.h"
#include "base/policy/policy.h"
#include "base/quantity.h"
#include "base/serving/serving.h"

namespace muster::alerting {
namespace {

std::string joined(const std::vector<std::string>& lines) { return first_of(lines, kListedMax); }

// The workloads of a node's lost instances, by instance; each once.
std::vector<std::string> lost_workloads(const ClusterState& state, const NodeName& node) {
  std::vector<std::string> names;
  for (const Placement* placement : placements_on(state, node)) {
    if (placement->lost && std::ranges::find(names, placement->workload) == names.end())
      names.push_back(placement->workload);
  }
  return names;
}

std::string lost_data_text(const ClusterState& state, const NodeName& node,
                           std::vector<std::string> workloads) {
  std::erase_if(workloads, [&](const std::string& name) {
    const auto record = state.workloads.find(name);
    return record == state.workloads.end() || class_of(record->second.spec) != WorkloadClass::Local;
  });
  return workloads.empty() ? ""
                           : "; these wait for their data there, until " + node +
                                 " is back or `muster node forget " + node +
                                 "` starts them without it: " + joined(workloads);
}

bool was_told(const ClusterState& state, const Labels& labels) {
  const auto found = state.alerts.find(fingerprint(labels));
  if (found == state.alerts.end() || found->second.over) return false;
  return found->second.source == AlertSource::Unspecified || !found->second.notifications.empty();
}

// An instance that is given up has an alert of its own.
bool lacks_ready_instances(const ClusterState& state, const std::string& workload) {
  const auto found = state.workloads.find(workload);
  if (found == state.workloads.end() || !is_wanted(state, found->second)) return false;
  const WorkloadRecord& record = found->second;
  std::size_t settled = 0;
  std::set<NodeName> nodes;
  for (const Placement* copy : placements_of(state, workload)) {
    if (copy->lost) continue;
    nodes.insert(copy->node);
    if (copy->status.phase == Phase::Ready || given_up(state, *copy) == GivenUp::Everywhere)
      ++settled;
  }
  return settled < (record.spec.on_every_node ? nodes.size() : record.replicas());
}

// Whether the outage of a workload with an active instance goes on. An instance that is listed as
// active may be paused, or its report may be stale.
bool lacks_serving_active(const ClusterState& state, const std::string& workload) {
  const auto found = state.workloads.find(workload);
  return found != state.workloads.end() && has_active(found->second.spec) &&
         is_down(state, found->second);
}

class Evaluation {
 public:
  Evaluation(const ClusterState& state, WallTime now, const RuleOptions& options,
             const RuleCandidates& candidates)
      : state_(state), now_(now), options_(options), candidates_(candidates) {}

  void address_conflict();
  void brake_engaged();
  void configuration_reverted();
  void coordinator_changed();
  void group_failed_over();
  void jobs();
  void on_release_failed();
  void rollout_failed();
  void no_active_copy();
  void node_failed();
  void node_flapping();
  void workload_failing();
  void workload_flapping();
  void workload_given_up();
  void workload_unplaceable();
  [[nodiscard]] std::vector<Alert> take() { return std::move(alerts_); }

 private:
  using Trouble = WorkloadTrouble;
  using Troubles = std::map<std::string, std::vector<Trouble>>;  // by workload
  [[nodiscard]] bool flaps(const Setbacks& setbacks) const {
    return flapping_until(setbacks, options_.brakes, now_) > now_;
  }
  [[nodiscard]] std::string budget_text() const;
  Alert& add(std::string_view name, WallTime since, const std::string& summary,
             const std::string& cause, const std::string& advice = {});
  void add_each(const char* name, const Troubles& troubles, const char* what, const char* remedy);

  const ClusterState& state_;
  WallTime now_;
  const RuleOptions& options_;
  const RuleCandidates& candidates_;
  std::vector<Alert> alerts_;
};

Alert& Evaluation::add(std::string_view name, WallTime since, const std::string& summary,
                       const std::string& cause, const std::string& advice) {
  Alert alert;
  alert.labels = builtin_labels(name, options_.cluster);
  alert.annotations = builtin_texts(summary, cause, advice);
  alert.starts_at = since;
  return alerts_.emplace_back(std::move(alert));
}

void Evaluation::brake_engaged() {
  if (!state_.brake) return;
  std::vector<std::string> failed;
  for (const auto& [name, node] : state_.nodes) {
    if (is_behind_brake(state_, node)) failed.push_back(name);
  }
  add("BrakeEngaged", state_.brake->since,
      std::to_string(failed.size()) + " of " + std::to_string(state_.nodes.size()) +
          " nodes failed at once: their work is not moved",
      "failed: " + joined(failed),
      "the fault may be in the network, and their instances may still run; if the nodes are "
      "dead, `muster brake release` has their work moved");
}

void Evaluation::configuration_reverted() {
  const Rollout& rollout = state_.rollout;
  if (rollout.stage != Stage::Reverted) return;
  add("ConfigurationReverted", rollout.step_at,
      "version " + std::to_string(rollout.version) +
          " of the agents' configuration was rolled back",
      rollout.why, "this ends with the next `muster config put agents` or `revert agents`");
}

void Evaluation::coordinator_changed() {
  std::map<std::pair<std::string, std::string>, WallTime> changes;  // (old, new): the newest wins
  // Nothing happened later than what followed it, whatever a clock that was ahead said.
  WallTime latest = WallTime::max();
  for (auto one = state_.events.rbegin(); one != state_.events.rend(); ++one) {
    const EventRecord& event = *one;
    if (event.kind.starts_with("instance-")) continue;  // by its node's clock, and may come late
    latest = std::min(latest, event.at);
    if (now_ >= after(latest, options_.coordinator_changed_for)) break;
    if (event.kind != "coordinator-elected") continue;
    NodeName previous = event.field("previous");  // none at the first election, or of the same node
    if (!previous.empty()) changes.try_emplace({std::move(previous), event.node()}, event.at);
  }
  for (const auto& [names, at] : changes) {
    const auto& [before, now] = names;
    std::string summary = "coordinator changed from " + before;
    summary.append(" to ").append(now);
    Alert& alert = add("CoordinatorChanged", at, summary,
                       (now + " was elected coordinator after ").append(before),
                       "this resolves by itself, look at `muster events` for the cause");
    alert.labels.set("from", before);
    alert.labels.set("to", now);
  }
}

void Evaluation::group_failed_over() {
  constexpr Duration kFailoverIsNewFor = std::chrono::minutes(1);
  const std::set<std::string> firing = candidates_.firing("GroupFailedOver");
  for (const auto& [name, setbacks] : candidates_.failovers()) {
    // Replicas that only share an address need no care once they are ready again.
    const bool is_short = lacks_ready_instances(state_, name) ||
                          std::ranges::any_of(placements_of(state_, name), &Placement::lost);
    const bool is_new = now_ < after(setbacks.back().at, kFailoverIsNewFor);
    if (!state_.workloads.at(name).spec.group && !is_new && !(is_short && firing.contains(name)))
      continue;
    std::vector<std::string> failovers;  // newest first
    for (auto one = setbacks.rbegin(); one != setbacks.rend(); ++one)
      failovers.push_back(one->what);
    const WallTime since = setbacks.front().at;
    Alert& alert =
        add("GroupFailedOver", since, "workload " + name + " failed over", joined(failovers),
            "look after the member that failed, then `muster acknowledge workload " + name + "`");
    alert.labels.set("workload", name);
  }
}

void Evaluation::no_active_copy() {
  // Once it fires, a later start of the wait, such as a node's failure, must not resolve it.
  const std::set<std::string> firing = candidates_.firing("NoActiveCopy");
  std::map<std::string, WallTime> inactive = inactive_workloads(state_, candidates_);
  for (const std::string& name : firing) {
    if (lacks_serving_active(state_, name)) inactive.emplace(name, now_);
  }
  for (const auto& [name, inactive_since] : inactive) {
    const WallTime since = after(inactive_since, options_.inactive_for);
    if (now_ < since && !firing.contains(name)) continue;
    Alert& alert =
        add("NoActiveCopy", std::min(since, now_), "no instance of " + name + " is active",
            "none has been for " + duration_text(options_.inactive_for) + " or more",
            "`muster workloads " + name + "` says what each waits for");
    alert.labels.set("workload", name);
  }
}

void Evaluation::jobs() {
  constexpr std::chrono::minutes kOverdue{1};
  Troubles failed;
  Troubles late;
  for (const std::string& name : candidates_.jobs(now_ - kOverdue)) {
    const JobRecord& job = state_.jobs.at(name);
    if (const JobRun* run = job.failing_run())
      failed[name].push_back({std::max(run->began, run->ended), run->failure_text()});
    if (job.suspended || job.next == WallTime{}) continue;
    if (!job.runs.empty() && job.runs.back().state == RunState::Missed) {
      const JobRun& run = job.runs.back();
      late[name].push_back(
          {run.ended, "its run for " + utc_text(run.scheduled) + " was missed: " + run.why});
    } else if (now_ >= job.next + kOverdue) {
      late[name].push_back(
          {job.next + kOverdue, "its run for " + utc_text(job.next) + " has not begun"});
    }
  }
  add_each("JobFailed", failed, ", a job, has failed", "this ends with a run that succeeds");
  add_each("JobLate", late, ", a job, is late", "`muster job runs` shows details");
}

void Evaluation::on_release_failed() {
  for (const auto& [name, record] : candidates_.workloads()) {
    const BoxedOptional<FailedRelease>& failed = record->failed_release;
    if (!failed) continue;
    add("OnReleaseFailed", failed->at,
        "workload " + name + ": " + release_hook_of(record->spec) + " has failed on " +
            failed->node,
        failed->why + (failed->called_off ? "; the move is called off" : ""),
        "correct that, then run `muster acknowledge workload " + name + "`")
        .labels.set("workload", name);
  }
}

void Evaluation::rollout_failed() {
  Troubles paused;
  for (const auto& [name, record] : candidates_.workloads()) {
    const WorkloadRollout& roll = record->roll;
    if (roll.pause > Pause::Asked)
      paused[name].push_back(
          {roll.progress_at, "revision " + std::to_string(record->revision) + ": " + roll.why});
  }
  add_each("RolloutFailed", paused, ": its rollout cannot continue",
           "`muster rollout resume` or `revert`, or apply another spec");
}

std::string Evaluation::budget_text() const {
  return std::to_string(options_.brakes.flaps) + " times within " +
         duration_text(options_.brakes.flaps_within);
}

void Evaluation::node_flapping() {
  for (const auto& [name, node] : state_.nodes) {
    if (!flaps(node.setbacks)) continue;
    Alert& alert =
        add("NodeFlapping", node.setbacks.back().at, "node " + name + " flaps",
            "it has failed " + budget_text(),
            "it is the last choice for instances until that is past, or `muster acknowledge node " +
                name + "`");
    alert.labels.set("node", name);
    if (!node.info.zone.empty()) alert.labels.set("zone", node.info.zone);
  }
}

void Evaluation::workload_flapping() {
  for (const auto& [name, record] : candidates_.workloads()) {
    if (!flaps(record->setbacks)) continue;
    Alert& alert = add(
        "WorkloadFlapping", record->setbacks.back().at, "workload " + name + " flaps",
        "failures have moved it " + budget_text(),
        "the next one does not, until that is past, or `muster acknowledge workload " + name + "`");
    alert.labels.set("workload", name);
  }
}

void Evaluation::node_failed() {
  for (const auto& [name, node] : state_.nodes) {
    if (node.state != NodeState::Failed) continue;
    Labels labels = node_failed_labels(options_.cluster, node.info);
    // One that was told stays, muted: its end would say that the node is back.
    if (is_behind_brake(state_, node) && !was_told(state_, labels)) continue;
    const std::vector<std::string> lost = lost_workloads(state_, name);
    add("NodeFailed", node.since, "node " + name + " failed",
        "no member of the cluster reaches " + name + " since " + "it was declared failed; " +
            (lost.empty() ? std::string("no workload ran there")
                          : "workloads that ran there: " + joined(lost)) +
            (node.maintenance == Maintenance::Draining ? "" : lost_data_text(state_, name, lost)))
        .labels = std::move(labels);
  }
}

void Evaluation::add_each(const char* name, const Troubles& troubles, const char* what,
                          const char* remedy) {
  for (const auto& [workload, copies] : troubles) {
    WallTime since = copies.front().since;
    std::vector<std::string> texts;
    for (const Trouble& trouble : copies) {
      since = std::min(since, trouble.since);
      texts.push_back(trouble.text);
    }
    Alert& alert = add(name, since, "workload " + workload + what, joined(texts), remedy);
    alert.labels.set("workload", workload);
  }
}

void Evaluation::address_conflict() {
  Troubles conflicts;
  for (const auto& [id, copy] : candidates_.instances()) {
    if (copy->lost || copy->status.address_conflict.empty()) continue;
    const auto record = state_.workloads.find(copy->workload);
    if (record != state_.workloads.end() && awaiting_handover(state_, record->second.spec) == copy)
      continue;
    conflicts[copy->workload].push_back(
        {since_of(*copy), where_of(*copy) + "has it, but " + copy->status.address_conflict});
  }
  add_each("AddressConflict", conflicts, ": another host answers for its floating IP",
           "remove the address from that host, or silence this if the network itself answers");
}

void Evaluation::workload_failing() {
  Troubles failing;
  for (const auto& [id, copy] : candidates_.instances()) {
    if (auto trouble = trouble_of(state_, *copy, options_, now_)) {
      failing[copy->workload].push_back(std::move(*trouble));
    }
  }
  if (!failing.empty()) {
    for (const std::string& name : managed_since(state_, after(now_, -options_.unready_for)))
      failing.erase(name);
  }
  // A restart or a replacement begins an instance's wait again, and is no recovery.
  for (const std::string& name : candidates_.firing("WorkloadFailing")) {
    if (!failing.contains(name) &&
        (lacks_ready_instances(state_, name) || lacks_serving_active(state_, name)))
      failing[name].push_back({now_, "not all of its instances are ready yet"});
  }
  add_each("WorkloadFailing", failing, " is failing", "");
}

void Evaluation::workload_given_up() {
  Troubles over;
  for (const auto& [id, notable] : candidates_.instances()) {
    const Placement& copy = *notable;
    if (given_up(state_, copy) != GivenUp::Everywhere) continue;
    std::string text = where_of(copy) + "was " + copy.status.why;
    if (!copy.given_up_on.empty()) text += ", and before that on " + joined(copy.given_up_on);
    over[copy.workload].push_back({since_of(copy), std::move(text)});
  }
  add_each("WorkloadGivenUp", over, " is given up", "apply or restart it to retry");
}

void Evaluation::workload_unplaceable() {
  if (state_.unplaceable.empty()) return;
  std::map<std::string_view, WallTime> marked;  // by the subject of the newest event
  for (const EventRecord& event : state_.events) {
    if (event.kind == "unplaceable") marked[event.subject] = event.at;
  }
  const std::size_t maintained = nodes_in_maintenance(state_, now_);
  std::size_t count = 0;
  for (const auto& [workload, reasons] : state_.unplaceable) {
    const auto record = state_.workloads.find(workload);
    if (maintained != 0 && record != state_.workloads.end() &&
        is_short_by_plan(state_, record->second, maintained))
      continue;
    if (count++ == kAlertsOfRuleMax) {
      add("WorkloadUnplaceable", alerts_.back().starts_at,
          "no node can take " + std::to_string(state_.unplaceable.size() - kAlertsOfRuleMax) +
              " more workloads",
          "`muster workloads` lists them");
      return;
    }
    const auto event = marked.find("workload/" + workload);
    const WallTime since = event != marked.end()              ? event->second
                           : record != state_.workloads.end() ? record->second.applied_at
                                                              : WallTime{};
    const bool serves =
        record != state_.workloads.end() && has_serving_instance(state_, record->second.spec);
    Alert& alert = add("WorkloadUnplaceable", since,
                       serves ? "workload " + workload + " serves, but no node can take more of it"
                              : "no node can take workload " + workload,
                       joined(reasons));
    alert.labels.set("workload", workload);
  }
}

}  // namespace

std::vector<Alert> evaluate(const ClusterState& state, WallTime now, const RuleOptions& options,
                            RuleCandidates* known) {
  RuleCandidates own;
  RuleCandidates& candidates = known != nullptr ? *known : own;
  candidates.follow(state);
  Evaluation evaluation(state, now, options, candidates);
  evaluation.address_conflict();
  evaluation.brake_engaged();
  evaluation.configuration_reverted();
  evaluation.coordinator_changed();
  evaluation.group_failed_over();
  evaluation.jobs();
  evaluation.no_active_copy();
  evaluation.node_failed();
  evaluation.node_flapping();
  evaluation.on_release_failed();
  evaluation.rollout_failed();
  evaluation.workload_failing();
  evaluation.workload_flapping();
  evaluation.workload_given_up();
  evaluation.workload_unplaceable();
  std::vector<Alert> alerts = evaluation.take();
  for (Alert& alert : alerts) alert.muted = !muted_by(state, alert.labels).empty();
  return alerts;
}

std::string_view muted_by(const ClusterState& state, const Labels& labels) {
  const std::string_view name = text_in(labels, "alertname");
  if (name == "QuorumLost") return {};  // its node is the one that tells
  const auto node =
      state.nodes.find(text_in(labels, name == "CoordinatorChanged" ? "from" : "node"));
  if (node == state.nodes.end()) return {};
  if (node->second.maintenance != Maintenance::None) return "maintenance";
  return name == "NodeFailed" && is_behind_brake(state, node->second) ? "brake" : "";
}

const AlertRecord* record_firing(const ClusterState& state, const Alert& alert) {
  const auto found = state.alerts.find(fingerprint(alert.labels));
  return found == state.alerts.end() || found->second.over ? nullptr : &found->second;
}

Labels node_failed_labels(const std::string& cluster, const NodeInfo& node) {
  Labels labels = builtin_labels("NodeFailed", cluster, node.name);
  // To Alertmanager a label without a value is no label at all.
  if (!node.zone.empty()) labels.set("zone", node.zone);
  return labels;
}

}  // namespace muster::alerting
