#include "alerting/workload_troubles.h"

#include <algorithm>

#include "base/model/legacy_texts.h"
#include "base/model/restart_escalation.h"
#include "base/quantity.h"
#include "base/serving/serving.h"

namespace muster::alerting {
namespace {

constexpr std::chrono::hours kWorkByHandMax{1};  // then `muster manage` may have been forgotten
constexpr std::string_view kManaged = "workload-managed";

// How often it was restarted, and where it failed before; empty: that is nothing to speak of.
std::string loop_of(const Placement& instance, std::uint32_t restarts_min) {
  std::string text;
  if (!instance.given_up_on.empty()) {
    text = "was given up on " + first_of(instance.given_up_on, kListedMax) + " and moved";
  }
  if (instance.status.restarts >= restarts_min) {
    text += (text.empty() ? "was restarted " : ", restarted ") +
            std::to_string(instance.status.restarts) + " times";
  }
  return text;
}

// Returns, by workload, the time of the first member change since a member was last active.
// Consecutive failed promotions therefore count as one inactive period.
std::map<std::string, WallTime> first_member_changes(const ClusterState& state) {
  std::map<std::string, WallTime> changes;
  for (const EventRecord& event : state.events) {
    if (event.kind == "member-active") {
      changes.erase(event.workload());
    } else if (event.kind == kManaged) {
      changes.insert_or_assign(event.workload(), event.at);
    } else if (event.kind == "activated" || event.kind.starts_with("member-")) {
      changes.emplace(event.workload(), event.at);
    }
  }
  return changes;
}

}  // namespace

WallTime since_of(const Placement& instance) {
  return std::max(instance.placed_at, instance.status.at);
}

std::string where_of(const Placement& instance) {
  return "instance " + std::to_string(instance.instance) + " on " + instance.node + " ";
}

std::optional<WorkloadTrouble> trouble_of(const ClusterState& state, const Placement& placement,
                                          const RuleOptions& options, WallTime now) {
  using Trouble = WorkloadTrouble;
  const auto record = state.workloads.find(placement.workload);
  if (record != state.workloads.end() && record->second.unmanaged &&
      now < after(since_of(placement), kWorkByHandMax))
    return std::nullopt;
  const InstanceStatus& status = placement.status;
  const Phase phase = status.phase;
  // What had ended is not run again when its node is away, and so has still failed.
  const bool replaced = placement.lost && phase != Phase::Done;
  if (placement.wanted != Wanted::Run || replaced) return std::nullopt;
  const WallTime since = since_of(placement);
  const std::string where = where_of(placement);
  std::string why = status.why.empty() ? "" : ": " + status.why;
  if (why.find(status.probe) == why.npos) why += ": " + status.probe;
  if (phase == Phase::Refused) return Trouble{since, where + "was refused" + why};
  if (phase == Phase::Done && status.failed) {
    switch (given_up(state, placement)) {
      case GivenUp::Everywhere: return std::nullopt;  // an alert of its own
      case GivenUp::There: return Trouble{since, where + "is to be moved" + why};
      case GivenUp::No: return Trouble{since, where + "failed and is not tried again" + why};
    }
  }
  const bool settled =
      phase == Phase::Done || phase == Phase::Stopping || phase == Phase::Stopped ||
      (phase == Phase::Ready &&
       (now >= after(since, options.settled_after) || since > after(now, options.settled_after)));
  const std::string loop = loop_of(placement, options.restarts_min);
  if (!loop.empty() && !settled) {
    return Trouble{since, where + loop + ", now " + std::string(to_text(phase)) + why};
  }
  if (status.why == kKeepsExiting && !settled) {
    return Trouble{since,
                   where + "is ready, but " + status.why + " (if intended, set restart.immediate)"};
  }
  const bool unready = phase == Phase::Pending || phase == Phase::Starting ||
                       phase == Phase::Running || phase == Phase::Backoff;
  const WallTime unready_since = after(since, options.unready_for);
  if (!unready || now < unready_since) return std::nullopt;
  return Trouble{unready_since,
                 where + "is " + std::string(to_text(phase)) + " and does not get ready" + why};
}

std::set<std::string> managed_since(const ClusterState& state, WallTime time) {
  std::set<std::string> names;
  for (auto event = state.events.rbegin(); event != state.events.rend() && event->at > time;
       ++event) {
    if (event->kind == kManaged) names.insert(event->workload());
  }
  return names;
}

std::map<std::string, WallTime> inactive_workloads(const ClusterState& state,
                                                   const RuleCandidates& candidates) {
  std::map<std::string, WallTime> inactive;  // by workload: inactive since; zero if not known yet
  for (const auto& [name, record] : candidates.workloads()) {
    if (has_active(record->spec) && record->replicas() > 0 && !record->unmanaged &&
        awaiting_handover(state, record->spec) == nullptr)
      inactive[name];
  }
  if (inactive.empty()) return inactive;
  for (const auto& [id, candidate] : candidates.instances()) {
    const Placement& placement = *candidate;
    const auto node = state.nodes.find(placement.node);
    const auto entry = inactive.find(placement.workload);
    if (node == state.nodes.end() || entry == inactive.end()) continue;
    if (placement.status.standing != Standing::Active) continue;
    if (!placement.lost && !node->second.cut_off) {
      inactive.erase(entry);
    } else if (placement.lost && placement.active) {
      entry->second = node->second.since;
    }
  }
  if (inactive.empty()) return inactive;
  const std::map<std::string, WallTime> changes = first_member_changes(state);
  for (auto& [name, since] : inactive) {
    const auto change = changes.find(name);
    if (since == WallTime{} && change != changes.end()) since = change->second;
    since = std::max(since, state.workloads.at(name).applied_at);
  }
  return inactive;
}

}  // namespace muster::alerting
