#include "alerting/availability_rules.h"

#include <algorithm>
#include <utility>

#include "alerting/rules.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/policy/data_location.h"
#include "base/policy/policy.h"
#include "base/quantity.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

constexpr std::chrono::seconds kUnhealthyFor{10};
constexpr std::chrono::minutes kMasterMissingFor{1};
constexpr std::chrono::hours kRevertedFor{1};
constexpr std::size_t kReasonsMax = 5;
constexpr std::size_t kSweptAtOnce = 10'000;  // workloads; takes about 20 ms

// Returns the time of the last change that may have started the outage. A new coordinator needs
// this estimate, because it did not see the change happen.
WallTime last_change(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  WallTime last = record.applied_at;
  for (const Placement* placement : placements_of(state, record.spec.name)) {
    const auto node = state.nodes.find(placement->node);
    if (node == state.nodes.end() || node->second.cut_off) return now;
    last = std::max({last, placement->placed_at, placement->status.at, node->second.since,
                     node->second.unhealthy_since});
  }
  return std::min(last, now);
}

std::string describe_instance(const ClusterState& state, const WorkloadRecord& record,
                              const Placement& placement) {
  const std::string which =
      "instance " + std::to_string(placement.instance) + " on " + placement.node;
  switch (serving_of(state, record.spec, placement)) {
    case Serving::Lost: return which + " is lost with its node";
    case Serving::CutOff: return which + " is cut off from the coordinator";
    case Serving::LinkDown:
      return which + ": " + link_condition(state.nodes.at(placement.node), record.spec)->text;
    case Serving::Paused: return which + " is paused: its lease has run out";
    case Serving::Standby: return which + " is not active";
    case Serving::NotReady:
    case Serving::Yes: break;
  }
  if (placement.cause != Cause::Unknown)
    return which + " ends (" + std::string(to_text(placement.cause)) + ")";
  const std::string& why =
      placement.status.probe.empty() ? placement.status.why : placement.status.probe;
  return which + (placement.status.phase == Phase::Backoff ? " is in " : " is ") +
         std::string(to_text(placement.status.phase)) + (why.empty() ? "" : ": " + why);
}

std::string why_down(const ClusterState& state, const WorkloadRecord& record,
                     const AvailabilityContext& context) {
  const std::string& name = record.spec.name;
  std::vector<std::string> reasons;
  const Placements placements = placements_of(state, name);
  for (auto placement = placements.rbegin();
       placement != placements.rend() && reasons.size() < kReasonsMax; ++placement)
    reasons.push_back(describe_instance(state, record, **placement));
  if (const auto stuck = state.unplaceable.find(name); stuck != state.unplaceable.end()) {
    reasons.emplace_back("no node can take it");
    for (std::size_t i = 0; i < std::min(stuck->second.size(), kReasonsMax); ++i)
      reasons.push_back(stuck->second[i]);
  } else if (context.waits != nullptr && context.waits->contains(name)) {
    const std::string& why = context.waits->at(name);
    std::erase_if(reasons, [&](const std::string& one) { return why.starts_with(one); });
    reasons.push_back(why);
  }
  return join(reasons, "; ");
}

// Whether an instance is between two crashes. Its status does not show the cause then.
bool is_restarting(const ClusterState& state, const std::string& workload) {
  return std::ranges::any_of(placements_of(state, workload), [](const Placement* placement) {
    const InstanceStatus& status = placement->status;
    return status.restarts != 0 && !placement->lost && status.why.empty() && status.probe.empty();
  });
}

// Whether the node's conditions have an effect. A missing interface may have none: the node still
// reports it for a while after a misspelled interface name was rolled back.
bool is_harmful(const ClusterState& state, const NodeRecord& node,
                const AvailabilityContext& context) {
  return is_unhealthy(node) || link_condition(node, context.own_interface) != nullptr ||
         std::ranges::any_of(state.workloads, [&](const auto& one) {
           return link_condition(node, one.second.spec) != nullptr;
         });
}

}  // namespace

bool stops_without_quorum(const WorkloadSpec& spec) {
  const bool releases = has_active(spec) && spec.without_quorum == WithoutQuorum::Release;
  return (spec.exclusive || releases) && !spec.job;
}

class AvailabilityRules::Evaluation {
 public:
  Evaluation(const ClusterState& state, WallTime now, const std::string& cluster,
             const AvailabilityContext& context, std::vector<Alert>& alerts)
      : state_(state), now_(now), cluster_(cluster), context_(context), alerts_(alerts) {}

  void nodes(std::map<NodeName, WallTime>& failing_logs);
  void renewals();
  void masters(const std::map<NodeName, WallTime>& failing_logs);
  [[nodiscard]] bool is_missing(const NodeName& master, WallTime since) const;
  void unreachable();
  void down(std::map<std::string, Trouble>& troubled, WallTime began);
  void blind(const std::set<InstanceId>& instances);
  void reverted(std::set<std::string>& workloads);

 private:
  [[nodiscard]] Labels labels_of(const char* name, const std::string& subject = {}) const;
  [[nodiscard]] std::string describe_outage(const WorkloadRecord& record,
                                            const OutageSeries& series,
                                            const AlertRecord* firing) const;
  void add(Labels labels, WallTime since, const std::string& summary, const std::string& cause,
           const std::string& advice = {});

  const ClusterState& state_;
  WallTime now_;
  const std::string& cluster_;
  const AvailabilityContext& context_;
  std::vector<Alert>& alerts_;
};

Labels AvailabilityRules::Evaluation::labels_of(const char* name,
                                                const std::string& subject) const {
  Labels labels = builtin_labels(name, cluster_, subject);
  const auto node = state_.nodes.find(text_in(labels, "node"));
  if (node != state_.nodes.end() && !node->second.info.zone.empty())
    labels.set("zone", node->second.info.zone);
  return labels;
}

void AvailabilityRules::Evaluation::add(Labels labels, WallTime since, const std::string& summary,
                                        const std::string& cause, const std::string& advice) {
  Alert& alert = alerts_.emplace_back();
  alert.muted = !muted_by(state_, labels).empty();
  alert.labels = std::move(labels);
  alert.annotations = builtin_texts(summary, cause, advice);
  alert.starts_at = std::min(since, now_);
}

void AvailabilityRules::Evaluation::nodes(std::map<NodeName, WallTime>& failing_logs) {
  std::erase_if(failing_logs,
                [&](const auto& one) { return !context_.failing_logs.contains(one.first); });
  for (const NodeName& name : context_.failing_logs) failing_logs.try_emplace(name, now_);
  for (const auto& [name, node] : state_.nodes) {
    const auto log = failing_logs.find(name);
    if (!node.conditions.empty() &&
        std::chrono::abs(now_ - node.unhealthy_since) >= kUnhealthyFor &&
        is_harmful(state_, node, context_)) {
      add(labels_of("NodeUnhealthy", name), node.unhealthy_since + kUnhealthyFor,
          "node " + name + " is unhealthy",
          conditions_text(node.conditions) + "; it gets work only if no other node can take that");
    } else if (log != failing_logs.end() && node.state == NodeState::Alive &&
               std::chrono::abs(now_ - log->second) >= kUnhealthyFor) {
      // Its condition cannot be recorded if the quorum needs that disk.
      add(labels_of("NodeUnhealthy", name), log->second + kUnhealthyFor,
          "node " + name + " is unhealthy",
          "it cannot write the masters' log: its disk is full or failing");
    }
    if (const SubjectHealth health = health_of(node, now_);
        health.cause == HealthCause::NodeLeft && !health.planned) {
      add(labels_of("NodeLeft", name), node.since + kLeftFor,
          "node " + name + " was shut down and has not come back",
          "its agent left the cluster in order",
          ("start it; or if that is intended, `muster node cordon " + name)
              .append("` or `muster node forget " + name + "`")
              .append(has_local_data(state_, name)
                          ? ", after which instances with data there start without it"
                          : ""));
    }
  }
}

// A node renews its certificate when a third of the lifetime is left.
void AvailabilityRules::Evaluation::renewals() {
  std::size_t count = 0;
  for (const auto& [name, certificate] : state_.certificates) {
    WallTime expires = certificate.expires;
    // The node may have failed to store its new certificate.
    if (!certificate.former.empty() && context_.serial_in_use) {
      const auto used = std::ranges::find(certificate.former, context_.serial_in_use(name),
                                          &FormerCertificate::serial);
      if (used != certificate.former.end()) expires = used->expires;
    }
    const WallTime overdue = expires - (certificate.expires - certificate.issued) / 4;
    if (now_ < overdue) continue;
    const auto node = state_.nodes.find(name);
    if (node == state_.nodes.end() || node->second.state != NodeState::Alive ||
        node->second.cut_off)
      continue;
    if (count++ == kAlertsOfRuleMax) return;
    add(labels_of("NodeRenewalOverdue", name), overdue,
        "the certificate of node " + name + " was not renewed",
        "the node drops out of the cluster at " + utc_text(expires),
        "`journalctl -u muster` on " + name + " says why the renewal fails");
  }
}

// Whether a voter that is alive, but has not counted for the quorum `since` then, is missing. A new
// coordinator knows nothing of the time before it, so an alert that fires continues.
bool AvailabilityRules::Evaluation::is_missing(const NodeName& master, WallTime since) const {
  // A master that returns is alive a moment before it is heard.
  if (now_ >= std::max(since, state_.nodes.at(master).since) + kMasterMissingFor) return true;
  const auto known = state_.alerts.find(fingerprint(labels_of("MasterRedundancyLost", master)));
  return known != state_.alerts.end() && !known->second.over;
}

void AvailabilityRules::Evaluation::masters(const std::map<NodeName, WallTime>& failing_logs) {
  std::map<NodeName, WallTime> useless_since = context_.unheard_since;
  useless_since.insert(failing_logs.begin(), failing_logs.end());
  const std::size_t voters = context_.voters.size();
  std::vector<const NodeRecord*> missing;
  WallTime since{};
  for (const NodeName& name : context_.voters) {
    const auto node = state_.nodes.find(name);
    if (node == state_.nodes.end()) continue;
    const bool is_alive = node->second.state == NodeState::Alive;
    const auto useless = useless_since.find(name);
    if (is_alive && (useless == useless_since.end() || !is_missing(name, useless->second)))
      continue;
    missing.push_back(&node->second);
    if (is_alive) {
      since = std::max(since, std::min(now_, useless->second + kMasterMissingFor));
      continue;
    }
    const bool has_left = node->second.state == NodeState::Left;  // it may only be rebooting
    since = std::max(since, node->second.since + (has_left ? kLeftFor : kMasterMissingFor));
  }
  if (voters < 3 || voters - missing.size() > voters / 2 + 1 || now_ < since) return;
  for (const NodeRecord* node : missing) {
    const NodeName& name = node->info.name;
    add(labels_of("MasterRedundancyLost", name), since,
        "master " + name + " is missing, and no other may be lost",
        std::to_string(voters - missing.size()) + " of " + std::to_string(voters) +
            " masters are left: one more loss ends the quorum",
        node->state != NodeState::Alive ? "start " + name + ", or replace it"
        : failing_logs.contains(name)
            ? name + " cannot write its log: its disk is full or failing"
            : name + " runs, but does not answer the coordinator: see `muster masters`");
  }
}

void AvailabilityRules::Evaluation::unreachable() {
  if (context_.unreachable == nullptr || context_.unreachable->empty()) return;
  // An alert fires without delay only if the masters have recorded it as firing. The delay matters
  // after an election, when thousands of nodes are briefly unregistered.
  std::set<std::string, std::less<>> firing;
  for (const auto& [id, record] : state_.alerts) {
    if (!record.over && record.source == AlertSource::Cluster &&
        text_in(record.labels, "alertname") == "NodeUnreachable")
      firing.emplace(text_in(record.labels, "node"));
  }
  for (const auto& [name, one] : *context_.unreachable) {
    if (now_ < one.since + kUnreachableFor && !firing.contains(name)) continue;
    add(labels_of("NodeUnreachable", name), one.since + kUnreachableFor,
        one.has_expired ? "the certificate of node " + name + " has expired"
                        : "a port or protocol of node " + name + " is blocked",
        one.why, one.has_expired ? "" : "check the firewall, and its journal");
  }
}

std::string AvailabilityRules::Evaluation::describe_outage(const WorkloadRecord& record,
                                                           const OutageSeries& series,
                                                           const AlertRecord* firing) const {
  const bool serves = has_serving_instance(state_, record.spec);
  if (firing != nullptr &&
      (serves ? !is_down(state_, record) : is_restarting(state_, record.spec.name)))
    return std::string(text_in(firing->annotations, "description"));
  const Outage* last = last_outage(state_, record.spec.name);
  const std::string why =
      serves && last != nullptr ? last->cause : why_down(state_, record, context_);
  return series.outages > 1 && serves ? "it fails again and again: " + why : why;
}

void AvailabilityRules::Evaluation::down(std::map<std::string, Trouble>& troubled, WallTime began) {
  std::size_t count = 0;
  for (auto next = troubled.begin(); next != troubled.end();) {
    const auto entry = next++;
    const std::string& name = entry->first;
    auto& [awaited_since, planned_until] = entry->second;
    const WorkloadRecord& record = state_.workloads.at(name);
    if (has_recovered(state_, record, now_)) {
      troubled.erase(entry);
      continue;
    }
    awaited_since = std::min(awaited_since, now_);  // the clock may have been set back
    if (waits_by_plan(state_, record, now_)) planned_until = now_;
    const OutageSeries series =
        awaited_since == WallTime{}
            ? series_of(state_, name, now_, std::max(began, std::min(planned_until, now_)))
            : OutageSeries{.down_for = now_ - awaited_since};
    Labels labels = labels_of("WorkloadDown", name);
    const auto known = state_.alerts.find(fingerprint(labels));
    const AlertRecord* firing =
        known == state_.alerts.end() || known->second.over ? nullptr : &known->second;
    if (firing == nullptr && series.down_for < kDownFor) continue;
    if (count++ == kAlertsOfRuleMax) {
      return add(labels_of("WorkloadDown"), now_, "more workloads are down",
                 "too many are down for an alert each", "`muster workloads` lists them");
    }
    add(std::move(labels),
        firing != nullptr ? firing->starts_at : now_ - (series.down_for - kDownFor),
        "workload " + name + " is down", describe_outage(record, series, firing));
  }
}

void AvailabilityRules::Evaluation::blind(const std::set<InstanceId>& instances) {
  std::map<std::string_view, const Placement*> first;
  for (const InstanceId id : instances) {
    const Placement& placement = state_.placements.at(id);
    first.emplace(placement.workload, &placement);
    if (first.size() == kAlertsOfRuleMax) break;
  }
  for (const auto& [workload, placement] : first) {
    add(labels_of("ProbeBlind", placement->workload), now_,
        "a probe of " + placement->workload + " cannot be run",
        "instance " + std::to_string(placement->instance) + " on " + placement->node + ", " +
            placement->status.blind + "; its health is unknown");
  }
}

void AvailabilityRules::Evaluation::reverted(std::set<std::string>& workloads) {
  std::erase_if(workloads, [&](const std::string& name) {
    return now_ >= state_.workloads.at(name).applied_at + kRevertedFor;
  });
  for (const std::string& name : workloads) {
    const WorkloadRecord& record = state_.workloads.at(name);
    add(labels_of("RolloutReverted", name), record.applied_at,
        "a change of " + name + " was rolled back",
        record.roll.why + "; it runs revision " + std::to_string(record.roll.rollback_to) +
            " again; this ends with the next change, or after an hour");
  }
}

void AvailabilityRules::follow_workload(const ClusterState& state, const std::string& name,
                                        WallTime now, bool unseen) {
  const auto found = state.workloads.find(name);
  reverted_.erase(name);
  if (found == state.workloads.end()) return void(troubled_.erase(name));
  const WorkloadRecord& record = found->second;
  if (record.roll.rollback_to != 0 && !record.roll.why.empty()) reverted_.insert(name);
  if (!is_wanted(state, record) || has_recovered(state, record, now))
    return void(troubled_.erase(name));
  WallTime& awaited_since = troubled_[name].awaited_since;
  if (open_outage(state, name) != nullptr || !is_down(state, record)) {
    awaited_since = {};
  } else if (awaited_since == WallTime{}) {
    awaited_since = unseen ? last_change(state, record, now) : now;
  }
}

// Keeps the alerts of the previous coordinator firing without interruption.
void AvailabilityRules::resume_firing(const ClusterState& state, WallTime now) {
  began_ = now;
  for (const auto& [id, record] : state.alerts) {
    if (!record.over && record.source == AlertSource::Cluster)
      follow_workload(state, std::string(text_in(record.labels, "workload")), now, true);
  }
}

void AvailabilityRules::sweep(const ClusterState& state, WallTime now) {
  if (!unswept_) return;
  auto next = state.workloads.lower_bound(*unswept_);
  for (std::size_t count = 0; next != state.workloads.end() && count < kSweptAtOnce; ++count)
    follow_workload(state, (next++)->first, now, true);
  unswept_ = next == state.workloads.end() ? std::nullopt : std::optional(next->first);
}

void AvailabilityRules::follow(const ClusterState& state, WallTime now) {
  std::vector<std::string_view> touched;
  const auto touch = [&](std::string_view name) {
    if (followed_ && (touched.empty() || touched.back() != name)) touched.push_back(name);
  };
  const auto touch_key = [&](const auto* was, const auto* is) {
    touch((is != nullptr ? is : was)->first);
  };
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    const Placement& placement = (is != nullptr ? is : was)->second;
    touch(placement.workload);
    blind_.erase(placement.instance);
    if (is != nullptr && !placement.lost && !placement.status.blind.empty())
      blind_.insert(placement.instance);
  });
  if (followed_) {
    state.workloads.changes_since(state_.workloads, touch_key);
    state.unplaceable.changes_since(state_.unplaceable, touch_key);
    state.outages.changes_since(state_.outages, touch_key);
    state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
      for (const Placement* placement : placements_on(state, (is != nullptr ? is : was)->first))
        touch(placement->workload);
    });
  }
  std::ranges::sort(touched);  // deduplicate: each entry reads all instances of a workload
  touched.erase(std::unique(touched.begin(), touched.end()), touched.end());
  for (const std::string_view name : touched) follow_workload(state, std::string(name), now, false);
  state_.workloads = state.workloads;
  state_.placements = state.placements;
  state_.nodes = state.nodes;
  state_.unplaceable = state.unplaceable;
  state_.outages = state.outages;
  if (!std::exchange(followed_, true)) resume_firing(state, now);
  sweep(state, now);
}

void AvailabilityRules::evaluate(const ClusterState& state, WallTime now,
                                 const std::string& cluster, const AvailabilityContext& context,
                                 std::vector<Alert>& alerts) {
  follow(state, now);
  Evaluation evaluation(state, now, cluster, context, alerts);
  evaluation.renewals();
  evaluation.nodes(failing_logs_);
  evaluation.masters(failing_logs_);
  evaluation.unreachable();
  evaluation.blind(blind_);
  evaluation.reverted(reverted_);
  evaluation.down(troubled_, began_);
}

}  // namespace muster::alerting
