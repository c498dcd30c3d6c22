#include "cause_checker.h"

#include <algorithm>
#include <string_view>

#include "base/model/instance_index.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::sim {
namespace {

using failover::is_ready;

constexpr std::size_t kStatesKept = 12;

// One instance in one state.
struct Scene {
  const ClusterState& state;
  const WorkloadRecord& record;
  const NodeRecord* node;  // null if the cluster has forgotten it
  const Placement& one;

  template <class Test>
  [[nodiscard]] std::size_t others_that(const Test& test) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        placements_of(state, one.workload),
        [&](const Placement* other) { return other->instance != one.instance && test(*other); }));
  }
};

bool is_surplus(const Scene& scene) {
  const auto& [state, record, node, one] = scene;
  const auto is_its_original = [&](const Placement& other) {
    return other.instance == one.replaces && other.wanted == Wanted::Run;
  };
  // An unready original may go once its replacement is active: the other choice is a failover.
  const auto has_its_role = [&](const Placement& other) {
    return other.replaces == one.instance && other.active;
  };
  const auto has_its_place = [&](const Placement& other) {
    return other.wanted == Wanted::Run &&
           (record.spec.on_every_node ? other.node == one.node : other.index == one.index);
  };
  const auto is_enough = [](const Placement& other) {
    return is_ready(other) || (other.wanted == Wanted::Run && failover::succeeded(other));
  };
  const auto is_wanted = [](const Placement& other) { return other.wanted == Wanted::Run; };
  const bool serves_nobody = !has_served(one) || is_failing(one);
  // A rollout makes room for a repair, and ends a canary too many, before they have proved healthy.
  const bool is_unproven = record.roll.open() && one.revision != record.roll.stable &&
                           one.rollout_health != RolloutHealth::Healthy;
  // The successor in a move that was called off has no process yet.
  const bool is_called_back = record.failed_release && one.exclusive && one.status.pid == 0;
  return one.is_second || is_unproven || is_called_back ||
         scene.others_that(is_its_original) != 0 || scene.others_that(has_its_role) != 0 ||
         scene.others_that(has_its_place) != 0 ||
         (serves_nobody ? scene.others_that(is_wanted) : scene.others_that(is_enough)) >=
             record.replicas();
}

bool has_happened(Cause cause, const Scene& scene) {
  const auto& [state, record, node, one] = scene;
  if (node == nullptr)
    return cause == Cause::NodeRemoved || cause == Cause::NodeLost || failover::done(one);
  const auto outranks = [&](const auto& other) {
    return other.second.spec.priority > record.spec.priority;
  };
  const auto shares_node = [&](const Placement& other) { return other.node == one.node; };
  const bool is_up = one.status.phase == Phase::Ready;
  switch (cause) {
    case Cause::Unknown:
    case Cause::Deleted: return false;
    case Cause::Unready: return one.was_ready && !is_up;
    case Cause::CrashLoop: return is_failing(one);
    case Cause::StartFailed: return !one.was_ready && !is_up;
    case Cause::GivenUp: return failover::done(one) && one.status.failed;
    case Cause::NodeUnfit: return !node->conditions.empty() || scene.others_that(shares_node) != 0;
    case Cause::NodeLost: return one.lost || node->cut_off || node->state == NodeState::Failed;
    case Cause::NodeLeaving: return node->leaves() || node->state == NodeState::Left;
    case Cause::Drained: return node->maintenance == Maintenance::Draining;
    case Cause::RuledOut:
      return failover::why_displaced(*node, failover::spec_of(record, one.revision)).has_value();
    case Cause::NodeRemoved: return node->marks.removed || !node->marks.successor.empty();
    case Cause::Preempted:
      return (is_failing(one) && record.spec.priority != 0) ||
             std::ranges::any_of(state.workloads, outranks);
    case Cause::Rebalanced: return !one.moves_to.empty();
    case Cause::NewRevision: return !failover::is_new(record, one);
    case Cause::RevisionFailed:
      return record.roll.open() && (one.node == record.roll.refused_on || is_failing(one));
    case Cause::Surplus: return is_surplus(scene);
    case Cause::RunEnded: return record.spec.job.has_value();
  }
  return false;
}

// The workload may have been applied again before the newest state was seen, so the events decide.
bool has_new_event(const std::deque<ClusterState>& states, std::string_view kind,
                   const std::string& workload) {
  const auto& earlier = states[states.size() - 2].events;
  const std::uint64_t seen = earlier.empty() ? 0 : earlier.back().sequence;
  return std::ranges::any_of(states.back().events, [&](const EventRecord& event) {
    return event.sequence > seen && event.kind == kind && event.subject == "workload/" + workload;
  });
}

// The instance may have been placed just before its workload became local.
bool is_local(const ClusterState& state, const Placement& placed) {
  const auto record = state.workloads.find(placed.workload);
  return record != state.workloads.end() && class_of(record->second.spec) == WorkloadClass::Local &&
         class_of(failover::spec_of(record->second, placed.revision)) == WorkloadClass::Local;
}

bool is_allowed(const WorkloadSpec& spec, Cause cause) {
  const bool may_move = spec.restart.elsewhere == true && !keeps_data(spec);
  return (may_move && (cause == Cause::Unready || cause == Cause::CrashLoop)) ||
         may_end(promised_action(class_of(spec), cause));
}

}  // namespace

Action promised_action(WorkloadClass workload_class, Cause cause) {
  // A letter for each class: Keep, Spare, Replace, Move, reNew, Wait, roll Back, or End for good.
  static const std::map<std::string_view, std::string_view> rows{
      {"unready", "SKKKKK"},      {"crash-loop", "RKKKKK"},      {"start-failed", "RMMRKM"},
      {"given-up", "MMWMWE"},     {"node-unfit", "RMKRKK"},      {"node-lost", "RMWRWE"},
      {"node-leaving", "RMWRWE"}, {"drained", "RMWWKE"},         {"ruled-out", "RMWREE"},
      {"node-removed", "RMMREE"}, {"preempted", "RMWWWE"},       {"rebalanced", "RKKKKK"},
      {"new-revision", "RNNNNK"}, {"revision-failed", "BBWBBK"}, {"surplus", "EEEEEE"},
      {"deleted", "EEEEEE"},      {"run-ended", "KKKKKE"}};
  constexpr std::string_view kActions = "KSRMNWBE";
  const char letter = rows.at(to_text(cause)).at(static_cast<std::size_t>(workload_class));
  return static_cast<Action>(kActions.find(letter));
}

std::string CauseChecker::judge_stop(const Placement& stopped) const {
  const Cause cause = stopped.cause;
  if (cause == Cause::Unknown) return "it is stopped without a cause";
  if (cause == Cause::Deleted && has_new_event(states_, "workload-stopped", stopped.workload))
    return "";
  bool is_true = false;
  for (const ClusterState& state : states_) {
    const auto record = state.workloads.find(stopped.workload);
    const auto node = state.nodes.find(stopped.node);
    const auto one = state.placements.find(stopped.instance);
    if (one == state.placements.end()) continue;
    if (record == state.workloads.end() ||
        !has_happened(cause, {state, record->second,
                              node == state.nodes.end() ? nullptr : &node->second, one->second}))
      continue;
    is_true = true;
    if (is_allowed(record->second.spec, cause)) return "";
  }
  return "it is stopped for the cause " + std::string(to_text(cause)) +
         (is_true ? ", which the table does not allow" : ", which has not happened");
}

std::string CauseChecker::judge_start(const ClusterState& state, const Placement& placed) const {
  const auto record = state.workloads.find(placed.workload);
  if (!is_local(state, placed) || placed.instance < state.unrecorded_below) return "";
  const auto is_given_up = [&](const NodeName& name) {
    return std::ranges::any_of(states_, [&](const ClusterState& one) {
      const auto node = one.nodes.find(name);
      return node == one.nodes.end() || node->second.marks.removed ||
             !node->second.marks.successor.empty();
    });
  };
  for (const Placement* other : placements_of(state, placed.workload)) {
    const bool may_run = other->status.phase != Phase::Stopped && !failover::done(*other);
    if (other->instance < placed.instance && local_.contains(other->instance) &&
        other->index == placed.index && may_run && !placed.exclusive &&
        !(other->lost && is_given_up(other->node)))
      return "it is local, and is placed while " + failover::instance_status_text(*other);
  }
  const auto home = homes_.find({placed.workload, placed.index.value_or(0)});
  if (home == homes_.end() || home->second == placed.node || is_given_up(home->second) ||
      record->second.spec.restart.moves != 0)
    return "";
  return "it is local, and its data is on " + home->second;
}

void CauseChecker::note_home(const ClusterState& state, const Placement& placement) {
  const auto record = state.workloads.find(placement.workload);
  if (record == state.workloads.end() || !placement.index || !is_ready(placement)) return;
  const bool is_proven = placement.was_ready || record->second.spec.readiness;
  // Twins from before the workload had local data are equally good homes.
  const bool has_twin = !local_.contains(placement.instance) &&
                        std::ranges::count(placements_of(state, placement.workload),
                                           placement.index, &Placement::index) > 1;
  if (class_of(record->second.spec) == WorkloadClass::Local && is_proven && !has_twin)
    homes_[{placement.workload, *placement.index}] = placement.node;
}

void CauseChecker::on_state(const ClusterState& state, std::vector<std::string>& wrong) {
  const ClusterState before = states_.back();
  states_.push_back(state);
  if (states_.size() > kStatesKept) states_.pop_front();
  if (before.version < kRelease0_13) return;
  // A workload that has been without `data: local` may have left its data on purpose.
  state.workloads.changes_since(before.workloads, [&](const auto* was, const auto* is) {
    const std::string& name = (is != nullptr ? is : was)->first;
    // So may one that was changed and deleted between two states.
    if (is == nullptr ? !has_new_event(states_, "workload-applied", name)
                      : class_of(is->second.spec) == WorkloadClass::Local)
      return;
    std::erase_if(homes_, [&](const auto& home) { return home.first.first == name; });
    for (const Placement* one : placements_of(state, name)) local_.erase(one->instance);
  });
  state.placements.changes_since(before.placements, [&](const auto* was, const auto* is) {
    if (is == nullptr) return;
    const Placement& placement = is->second;
    const std::string found = was == nullptr ? judge_start(state, placement)
                              : was->second.wanted < placement.wanted ? judge_stop(placement)
                                                                      : "";
    if (!found.empty())
      wrong.push_back(failover::instance_status_text(was != nullptr ? was->second : placement) +
                      " (" + placement.workload + "); " + found);
    if (was == nullptr && is_local(state, placement)) {
      local_.insert(placement.instance);
      // An index that was allowed to leave its data has no home until it is ready again.
      const auto home = homes_.find({placement.workload, placement.index.value_or(0)});
      if (home != homes_.end() && home->second != placement.node) homes_.erase(home);
    }
    note_home(state, placement);
  });
}

}  // namespace muster::sim
