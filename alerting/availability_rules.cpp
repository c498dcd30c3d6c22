#include "alerting/availability_rules.h"

#include <algorithm>
#include <utility>

#include "alerting/rules.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/quantity.h"

namespace muster::alerting {
namespace {

constexpr std::chrono::seconds kServedFor{5};  // ends an outage
constexpr std::chrono::seconds kUnhealthyFor{10};
constexpr std::chrono::minutes kMasterMissingFor{1};
constexpr std::chrono::hours kRevertedFor{1};
constexpr std::size_t kReasonsMax = 5;
constexpr std::size_t kSweptAtOnce = 10'000;  // workloads; some 20 ms

// The last change that may have begun the outage: a new coordinator has seen none of them.
WallTime last_change(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  WallTime last = record.applied_at;
  for (const Placement* copy : placements_of(state, record.spec.name)) {
    const auto node = state.nodes.find(copy->node);
    if (node == state.nodes.end() || node->second.cut_off) return now;
    last = std::max(
        {last, copy->placed_at, copy->status.at, node->second.since, node->second.unhealthy_since});
  }
  return std::min(last, now);
}

std::string how_it_is(const ClusterState& state, const WorkloadRecord& record,
                      const Placement& copy) {
  const std::string which = "instance " + std::to_string(copy.instance) + " on " + copy.node;
  const auto node = state.nodes.find(copy.node);
  if (copy.lost || node == state.nodes.end()) return which + " is lost with its node";
  if (node->second.cut_off) return which + " is cut off from the coordinator";
  if (const NodeCondition* link = link_trouble(node->second, record.spec))
    return which + ": " + link->text;
  const std::string& why = copy.status.probe.empty() ? copy.status.why : copy.status.probe;
  return which + (copy.status.phase == Phase::Backoff ? " is in " : " is ") +
         std::string(to_text(copy.status.phase)) + (why.empty() ? "" : ": " + why);
}

std::string why_down(const ClusterState& state, const WorkloadRecord& record,
                     const Surroundings& around) {
  const std::string& name = record.spec.name;
  std::vector<std::string> reasons;
  const Placements copies = placements_of(state, name);
  for (auto copy = copies.rbegin(); copy != copies.rend() && reasons.size() < kReasonsMax; ++copy)
    reasons.push_back(how_it_is(state, record, **copy));
  if (const auto stuck = state.unplaceable.find(name); stuck != state.unplaceable.end()) {
    reasons.emplace_back("no node can take it");
    for (std::size_t i = 0; i < std::min(stuck->second.size(), kReasonsMax); ++i)
      reasons.push_back(stuck->second[i]);
  } else if (around.waits != nullptr && around.waits->contains(name)) {
    const std::string& why = around.waits->at(name);
    if (std::ranges::count(reasons, why) == 0) reasons.push_back(why);
  }
  std::string text;
  for (const std::string& one : reasons) text += (text.empty() ? "" : "; ") + one;
  return text;
}

// Between two crashes, an instance says nothing about the cause.
bool is_restarting(const ClusterState& state, const std::string& workload) {
  return std::ranges::any_of(placements_of(state, workload), [](const Placement* copy) {
    const InstanceStatus& status = copy->status;
    return status.restarts != 0 && !copy->lost && status.why.empty() && status.probe.empty();
  });
}

// A missing interface is remembered for a while after a typo was rolled back.
bool is_harmful(const ClusterState& state, const NodeRecord& node, const Surroundings& around) {
  return is_sick(node) || link_trouble(node, around.own_interface) != nullptr ||
         std::ranges::any_of(state.workloads, [&](const auto& one) {
           return link_trouble(node, one.second.spec) != nullptr;
         });
}

}  // namespace

bool is_wanted(const ClusterState& state, const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  if (!has_instances(spec) || spec.job || record.unmanaged ||
      spec.restart.when == RestartWhen::Never)
    return false;
  const Placements copies = placements_of(state, spec.name);
  const auto has_succeeded = [](const Placement* copy) {
    return copy->status.phase == Phase::Done && !copy->status.failed;
  };
  if (spec.restart.when != RestartWhen::Always && std::ranges::any_of(copies, has_succeeded))
    return false;
  if (!spec.on_every_node) return record.replicas() != 0;
  return !copies.empty() || state.unplaceable.contains(spec.name);
}

bool is_served(const ClusterState& state, const WorkloadRecord& record) {
  return std::ranges::any_of(placements_of(state, record.spec.name), [&](const Placement* copy) {
    return copy->status.phase == Phase::Ready && is_reachable(state, record.spec, *copy);
  });
}

bool stops_without_quorum(const WorkloadSpec& spec) {
  const bool releases = has_active(spec) && spec.without_quorum == WithoutQuorum::Release;
  return (spec.exclusive || releases) && !spec.job;
}

bool is_in_maintenance(const ClusterState& state, const CheckSpec& spec) {
  const auto is_marked = [&](std::string_view service_id) {
    return state.checks.contains(
        registered_check_name(spec.registered->node, maintenance_check_id(service_id)));
  };
  return spec.registered && (is_marked("") || is_marked(spec.registered->service_id));
}

std::size_t nodes_in_maintenance(const ClusterState& state, WallTime now) {
  return static_cast<std::size_t>(std::ranges::count_if(state.nodes, [&](const auto& entry) {
    const NodeRecord& node = entry.second;
    return node.maintenance != Maintenance::None || node.leaves() ||
           (node.state == NodeState::Left && now < node.since + kLeftFor);
  }));
}

class AvailabilityRules::Evaluation {
 public:
  Evaluation(const ClusterState& state, WallTime now, const std::string& cluster,
             const Surroundings& around, std::vector<Alert>& alerts)
      : state_(state), now_(now), cluster_(cluster), around_(around), alerts_(alerts) {}

  void nodes();
  void renewals();
  void masters();
  void unreachable();
  void down(std::map<std::string, Outage>& outages);
  void blind(const std::set<InstanceId>& instances);
  void reverted(std::set<std::string>& workloads);

 private:
  // `label`: "node" or "workload"; empty: neither.
  [[nodiscard]] Labels labels_of(const char* name, const char* severity, std::string_view label,
                                 const std::string& value) const;
  void add(Labels labels, WallTime since, std::string summary, std::string description);

  const ClusterState& state_;
  WallTime now_;
  const std::string& cluster_;
  const Surroundings& around_;
  std::vector<Alert>& alerts_;
};

Labels AvailabilityRules::Evaluation::labels_of(const char* name, const char* severity,
                                                std::string_view label,
                                                const std::string& value) const {
  Labels labels{{"alertname", name}, {"severity", severity}, {"cluster", cluster_}};
  if (!label.empty()) labels.set(std::string(label), value);
  const auto node = label == "node" ? state_.nodes.find(value) : state_.nodes.end();
  if (node != state_.nodes.end() && !node->second.info.zone.empty())
    labels.set("zone", node->second.info.zone);
  return labels;
}

void AvailabilityRules::Evaluation::add(Labels labels, WallTime since, std::string summary,
                                        std::string description) {
  Alert& alert = alerts_.emplace_back();
  alert.muted = !muted_by(state_, labels).empty();
  alert.labels = std::move(labels);
  alert.annotations = {{"summary", std::move(summary)}, {"description", std::move(description)}};
  alert.starts_at = std::min(since, now_);
}

void AvailabilityRules::Evaluation::nodes() {
  for (const auto& [name, node] : state_.nodes) {
    if (!node.conditions.empty() &&
        std::chrono::abs(now_ - node.unhealthy_since) >= kUnhealthyFor &&
        is_harmful(state_, node, around_)) {
      add(labels_of("NodeUnhealthy", "warning", "node", name), node.unhealthy_since + kUnhealthyFor,
          "node " + name + " is unhealthy",
          conditions_text(node.conditions) + "; it gets work only if no other node can take that");
    }
    if (node.state == NodeState::Left && node.maintenance == Maintenance::None &&
        now_ >= node.since + kLeftFor) {
      add(labels_of("NodeLeft", "warning", "node", name), node.since + kLeftFor,
          "node " + name + " was shut down and has not come back",
          ("start it; or if that is intended, `muster node cordon " + name)
              .append("` or `muster node forget " + name + "`"));
    }
  }
}

// A node renews when a third of the certificate's life is left.
void AvailabilityRules::Evaluation::renewals() {
  std::size_t count = 0;
  for (const auto& [name, certificate] : state_.certificates) {
    WallTime expires = certificate.expires;
    if (!certificate.former.empty() && around_.serial_in_use) {  // it may have failed to store it
      const auto used = std::ranges::find(certificate.former, around_.serial_in_use(name),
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
    add(labels_of("NodeRenewalOverdue", "warning", "node", name), overdue,
        "the certificate of node " + name + " was not renewed",
        "the node drops out of the cluster at " + utc_text(expires) +
            "; `journalctl -u muster` on " + name + " says why the renewal fails");
  }
}

void AvailabilityRules::Evaluation::masters() {
  const std::size_t voters = around_.voters.size();
  std::vector<const NodeRecord*> missing;
  WallTime since{};
  for (const NodeName& name : around_.voters) {
    const auto node = state_.nodes.find(name);
    if (node == state_.nodes.end() || node->second.state == NodeState::Alive) continue;
    missing.push_back(&node->second);
    since = std::max(since, node->second.since + kMasterMissingFor);
  }
  if (voters < 3 || voters - missing.size() > voters / 2 + 1 || now_ < since) return;
  for (const NodeRecord* node : missing) {
    const NodeName& name = node->info.name;
    add(labels_of("MasterRedundancyLost", "critical", "node", name), since,
        "master " + name + " is missing, and no other may be lost",
        std::to_string(voters - missing.size()) + " of " + std::to_string(voters) +
            " masters are left: one more loss ends the quorum; start " + name + ", or replace it");
  }
}

void AvailabilityRules::Evaluation::unreachable() {
  if (around_.unreachable == nullptr || around_.unreachable->empty()) return;
  // By the masters' record. After an election, thousands of nodes are unregistered for a moment.
  std::set<std::string, std::less<>> firing;
  for (const auto& [id, record] : state_.alerts) {
    if (!record.over && record.source == AlertSource::Cluster &&
        text_in(record.labels, "alertname") == "NodeUnreachable")
      firing.emplace(text_in(record.labels, "node"));
  }
  for (const auto& [name, one] : *around_.unreachable) {
    if (now_ < one.since + kUnreachableFor && !firing.contains(name)) continue;
    add(labels_of("NodeUnreachable", "critical", "node", name), one.since + kUnreachableFor,
        one.has_expired ? "the certificate of node " + name + " has expired"
                        : "a port or protocol of node " + name + " is blocked",
        one.why + (one.has_expired ? "" : "; check the firewall, and its journal"));
  }
}

void AvailabilityRules::Evaluation::down(std::map<std::string, Outage>& outages) {
  std::size_t count = 0;
  for (auto next = outages.begin(); next != outages.end();) {
    const auto entry = next++;
    auto& [name, outage] = *entry;
    const bool served = outage.served_since != WallTime{};
    if (served && std::chrono::abs(now_ - outage.served_since) >= kServedFor) {
      outages.erase(entry);
      continue;
    }
    outage.since = std::min(outage.since, now_);  // the clock may have been set back
    const bool due = !served && now_ >= outage.since + kDownFor;
    if (!due && !outage.fires) continue;
    if (count++ == kAlertsOfRuleMax) {
      return add(labels_of("WorkloadDown", "critical", "", ""), now_, "more workloads are down",
                 "`muster workloads` lists them");
    }
    outage.fires = true;
    if (!served && (outage.why.empty() || !is_restarting(state_, name)))
      outage.why = why_down(state_, state_.workloads.at(name), around_);
    add(labels_of("WorkloadDown", "critical", "workload", name), outage.since + kDownFor,
        "workload " + name + " is down", outage.why);
  }
}

void AvailabilityRules::Evaluation::blind(const std::set<InstanceId>& instances) {
  std::map<std::string_view, const Placement*> first;
  for (const InstanceId id : instances) {
    const Placement& copy = state_.placements.at(id);
    first.emplace(copy.workload, &copy);
    if (first.size() == kAlertsOfRuleMax) break;
  }
  for (const auto& [workload, copy] : first) {
    add(labels_of("ProbeBlind", "warning", "workload", copy->workload), now_,
        "a probe of " + copy->workload + " cannot be run",
        "instance " + std::to_string(copy->instance) + " on " + copy->node + ", " +
            copy->status.blind + "; its health is unknown");
  }
}

void AvailabilityRules::Evaluation::reverted(std::set<std::string>& workloads) {
  std::erase_if(workloads, [&](const std::string& name) {
    return now_ >= state_.workloads.at(name).applied_at + kRevertedFor;
  });
  for (const std::string& name : workloads) {
    const WorkloadRecord& record = state_.workloads.at(name);
    add(labels_of("RolloutReverted", "warning", "workload", name), record.applied_at,
        "a change of " + name + " was rolled back",
        record.roll.why + "; it runs revision " + std::to_string(record.roll.like) +
            " again; this ends with the next change, or after an hour");
  }
}

void AvailabilityRules::follow_workload(const ClusterState& state, const std::string& name,
                                        WallTime now, bool unseen) {
  const auto found = state.workloads.find(name);
  reverted_.erase(name);
  if (found == state.workloads.end()) return void(outages_.erase(name));
  const WorkloadRecord& record = found->second;
  if (record.roll.like != 0 && !record.roll.why.empty()) reverted_.insert(name);
  if (!is_wanted(state, record)) return void(outages_.erase(name));
  const auto known = outages_.find(name);
  if (!is_served(state, record)) {
    if (known != outages_.end()) return void(known->second.served_since = {});
    outages_[name].since = unseen ? last_change(state, record, now) : now;
  } else if (known != outages_.end() && known->second.served_since == WallTime{}) {
    known->second.served_since = now;
  }
}

// What the last coordinator has found goes on without a break.
void AvailabilityRules::resume_firing(const ClusterState& state, WallTime now) {
  for (const auto& [id, record] : state.alerts) {
    if (record.over || record.source != AlertSource::Cluster) continue;
    const std::string name(text_in(record.labels, "workload"));
    follow_workload(state, name, now, true);
    const auto outage = outages_.find(name);
    if (outage != outages_.end() && text_in(record.labels, "alertname") == "WorkloadDown")
      outage->second.fires = true;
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
    const Placement& copy = (is != nullptr ? is : was)->second;
    touch(copy.workload);
    blind_.erase(copy.instance);
    if (is != nullptr && !copy.lost && !copy.status.blind.empty()) blind_.insert(copy.instance);
  });
  if (followed_) {
    state.workloads.changes_since(state_.workloads, touch_key);
    state.unplaceable.changes_since(state_.unplaceable, touch_key);
    state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
      for (const Placement* copy : placements_on(state, (is != nullptr ? is : was)->first))
        touch(copy->workload);
    });
  }
  std::ranges::sort(touched);  // each reads all instances of its workload
  touched.erase(std::unique(touched.begin(), touched.end()), touched.end());
  for (const std::string_view name : touched) follow_workload(state, std::string(name), now, false);
  state_.workloads = state.workloads;
  state_.placements = state.placements;
  state_.nodes = state.nodes;
  state_.unplaceable = state.unplaceable;
  if (!std::exchange(followed_, true)) resume_firing(state, now);
  sweep(state, now);
}

void AvailabilityRules::evaluate(const ClusterState& state, WallTime now,
                                 const std::string& cluster, const Surroundings& around,
                                 std::vector<Alert>& alerts) {
  follow(state, now);
  Evaluation evaluation(state, now, cluster, around, alerts);
  evaluation.renewals();
  evaluation.masters();
  evaluation.nodes();
  evaluation.unreachable();
  evaluation.blind(blind_);
  evaluation.reverted(reverted_);
  evaluation.down(outages_);
}

}  // namespace muster::alerting
