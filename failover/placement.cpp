#include "failover/placement.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/model/fitness.h"
#include "failover/healing/healer.h"
#include "failover/jobs/job_planner.h"
#include "failover/leases/fencing_need.h"
#include "failover/leases/promisers.h"
#include "failover/leases/succession.h"
#include "failover/placement/placer.h"
#include "failover/placement/rebalance.h"
#include "failover/placement/relocation.h"
#include "failover/placement/trimmer.h"
#include "failover/rollout/file_turns.h"
#include "failover/rollout/judge.h"
#include "failover/rollout/planner.h"

namespace muster::failover {
namespace {

// Takes the workloads of the agenda one by one, and passes each to the planners that it needs.
class PlanningRound {
 public:
  PlanningRound(PlanDraft& draft, Agenda& agenda)
      : draft_(draft), agenda_(agenda), holds_(draft, agenda.moves()) {}
  [[nodiscard]] Plan run();  // call only once
  [[nodiscard]] std::size_t instances_read() const { return instances_read_; }

 private:
  // The planning order: higher priorities first. Within a priority, a workload that has just made
  // room for its own next instance comes first, because another workload would otherwise take that
  // room. Workloads that have lost all their instances follow, because room may be short.
  using Turn = std::tuple<std::uint32_t, bool, bool, std::string_view>;
  [[nodiscard]] Turn turn_of(const WorkloadRecord& record) const;
  void reopen(const std::string& workload);  // one of its instances has changed
  void find_wholly_lost();
  void forget_ended();
  [[nodiscard]] bool postpones(const WorkloadRecord& record);
  void note_outcome(const std::string& workload);
  void plan_for(const WorkloadRecord& record);
  void plan_service(const WorkloadRecord& record, Placer& placer);
  // Returns a human-readable reason why no instance is active; empty if one is.
  [[nodiscard]] std::string activate(const WorkloadRecord& record);
  [[nodiscard]] std::string why_not_activated(const WorkloadRecord& record, const Activate& wanted);
  [[nodiscard]] bool is_holder_away(const WorkloadRecord& record);
  [[nodiscard]] bool awaits_reports(const WorkloadRecord& record);
  [[nodiscard]] bool may_be_active_elsewhere(const WorkloadRecord& record,
                                             const Placement& placement);
  void update_leases(const WorkloadRecord& record);

  PlanDraft& draft_;
  Agenda& agenda_;
  PlacementHolds holds_;
  std::map<std::string, NodeName> ended_on_;  // of exclusive workloads, in this plan
  std::size_t instances_read_ = 0;
  std::map<Turn, const WorkloadRecord*> reopened_;  // not planned yet
  std::set<std::string> made_room_;    // an instance of an earlier revision has just stopped
  std::set<std::string> wholly_lost_;  // when the plan began
};

Plan PlanningRound::run() {
  if (holds_.brake().change) draft_.decide(*holds_.brake().change);
  draft_.replan_at(holds_.brake().again);
  std::vector<const WorkloadRecord*> listed =
      agenda_.take(draft_.occupancy(), draft_.context().idle_max);
  // Each command is large, and there may be thousands.
  draft_.plan().commands.reserve(listed.size());
  find_wholly_lost();
  forget_ended();
  // Most workloads have no priority, and are already in order.
  const auto others = std::stable_partition(listed.begin(), listed.end(), [&](const auto* one) {
    return one->spec.priority != 0 || made_room_.contains(one->spec.name) ||
           wholly_lost_.contains(one->spec.name);
  });
  std::ranges::sort(listed.begin(), others, {}, [&](const auto* one) { return turn_of(*one); });
  const auto& on_workload = draft_.context().on_workload;
  for (auto next = listed.begin(); next != listed.end() || !reopened_.empty();) {
    const bool cuts_in =
        !reopened_.empty() && (next == listed.end() || reopened_.begin()->first <= turn_of(**next));
    const WorkloadRecord* record = cuts_in ? reopened_.extract(reopened_.begin()).mapped() : *next;
    if (next != listed.end() && *next == record) ++next;
    if (postpones(*record)) continue;
    if (on_workload) on_workload(record->spec.name);
    plan_for(*record);
    update_leases(*record);
    for (const std::string& workload : draft_.take_affected()) reopen(workload);
    note_outcome(record->spec.name);
  }
  draft_.plan().incomplete = draft_.plan().incomplete || agenda_.has_more();
  if (on_workload) on_workload({});
  if (draft_.state().rebalancing) plan_rebalance(draft_);
  return std::move(draft_.plan());
}

// Whether the workload waits for the next plan, because this plan is full. A large deployment in
// one plan would stall the coordinator until it lost its leadership and the leases expired.
// Workloads that have instances may need a failover, so they have a higher limit, and no limit if
// they have a lease.
bool PlanningRound::postpones(const WorkloadRecord& record) {
  const bool runs = !draft_.occupancy().instances_of(record.spec.name).empty();
  if (!draft_.is_full(runs) || (runs && lease_of(record.spec) != Duration{0})) return false;
  agenda_.keep(record.spec.name);
  draft_.plan().incomplete = true;
  return true;
}

void PlanningRound::note_outcome(const std::string& workload) {
  const auto why = draft_.plan().waits.find(workload);
  if (why != draft_.plan().waits.end() && draft_.only_waits() &&
      draft_.occupancy().instances_of(workload).empty()) {
    return agenda_.park(workload, why->second);
  }
  agenda_.unpark(workload);
  if (draft_.is_unsettled()) agenda_.keep(workload);
}

void PlanningRound::plan_for(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  draft_.begin_workload(record);
  instances_read_ += draft_.placed().size();
  if (record.unmanaged) {
    return draft_.wait(
        "it is not managed: nothing is started, stopped or moved until `muster manage " + name +
        "`");
  }
  if (record.may_have_run) {
    return draft_.unplaceable(
        {"it may have run since the restored snapshot was taken: if it has not, `muster restart " +
         name + "`"});
  }
  find_displaced(draft_, record);
  Placer placer(draft_, holds_, record.spec.exclusive ? ended_on_[name] : "");
  record.spec.job ? JobPlanner(draft_, holds_, placer).run_job() : plan_service(record, placer);
}

// A lost member is replaced before another member is made active, so that its loss counts once
// against the flap budget (as one Setback) and not twice.
void PlanningRound::plan_service(const WorkloadRecord& record, Placer& placer) {
  const RolloutLimits limits(draft_.state(), record);
  RolloutJudge judge(draft_, holds_, limits);
  RolloutPlanner planner(draft_, holds_, placer, limits);
  Trimmer trimmer(draft_);
  Healer healer(draft_, holds_, placer);
  healer.settle(is_holder_away(record));
  const bool rolls = record.roll.open();
  if (rolls && judge.judge()) return;
  if (!record.spec.on_every_node) planner.add_instances();
  const std::string inactive = activate(record);
  if (record.spec.on_every_node) {
    planner.cover_nodes();
  } else {
    trimmer.vacate();
    if (!is_holder_away(record)) {
      planner.retire();
      if (!awaits_reports(record)) trimmer.trim();
    }
  }
  grant_turns(draft_, limits, record);
  draft_.watch();
  if (rolls && !judge.judge_refusal()) judge.conclude();
  healer.place_seconds();
  if (inactive.empty()) return;
  draft_.keep_on_agenda();
  std::string& why = draft_.plan().waits[record.spec.name];
  why = why.empty() || why == inactive ? inactive : inactive + "; " + why;
}

// After a restore, an adopted instance must not displace one whose agent has yet to report.
bool PlanningRound::awaits_reports(const WorkloadRecord& record) {
  if (draft_.state().unrecorded_below == 0 ||
      draft_.instances().current.size() <= record.replicas())
    return false;
  if (draft_.is_before(draft_.context().reports_by(record.spec))) return true;
  if (!record.holder_unknown || !has_active(record.spec) || record.replicas() == 0) return false;
  draft_.keep_on_agenda();
  return true;
}

// Whether an unreachable instance may still be active. It may stay active through the promise of a
// standby that has returned, so no standby is surplus yet.
bool PlanningRound::is_holder_away(const WorkloadRecord& record) {
  if (!has_active(record.spec) || record.replicas() == 0) return false;
  return std::ranges::any_of(
      draft_.placed(), [&](const Placement* one) { return may_be_active_elsewhere(record, *one); });
}

// Whether the instance is, or may have been, the active one, and the masters cannot reach it.
bool PlanningRound::may_be_active_elsewhere(const WorkloadRecord& record,
                                            const Placement& placement) {
  return (placement.active || record.holder_unknown) && placement.wanted == Wanted::Run &&
         may_stay_active(placement) && is_out_of_reach(draft_.state(), placement);
}

PlanningRound::Turn PlanningRound::turn_of(const WorkloadRecord& record) const {
  return {~record.spec.priority, !made_room_.contains(record.spec.name),
          !wholly_lost_.contains(record.spec.name), record.spec.name};
}

// Only instances of a lower priority are stopped for another workload, so `workload` comes later in
// this plan.
void PlanningRound::reopen(const std::string& workload) {
  const auto found = draft_.state().workloads.find(workload);
  if (found == draft_.state().workloads.end()) return;
  reopened_.emplace(turn_of(found->second), &found->second);
  agenda_.keep(workload);
}

void PlanningRound::find_wholly_lost() {
  std::set<std::string_view> seen;
  for (const InstanceId id : agenda_.departing()) {
    const Placement& placement = draft_.state().placements.at(id);
    if (!placement.lost || !seen.insert(placement.workload).second) continue;
    if (std::ranges::all_of(draft_.occupancy().instances_of(placement.workload), &Placement::lost))
      wholly_lost_.insert(placement.workload);
  }
}

void PlanningRound::forget_ended() {
  std::set<std::string> changed;
  for (const InstanceId id : agenda_.departing()) {
    const Placement& placement = draft_.state().placements.at(id);
    const NodeRecord* node = draft_.occupancy().node(placement.node);
    const bool left =
        node == nullptr || (node->state == NodeState::Left && !may_run_unfenced(placement));
    const bool over = placement.status.phase == Phase::Stopped || done(placement);
    if (holds_successor_back(draft_.state(), placement)) continue;
    if (left && !(done(placement) && placement.wanted == Wanted::Run)) {
      draft_.decide(ForgetInstance{id, "its node left"}, {&placement});
      changed.insert(placement.workload);
    } else if (placement.wanted == Wanted::Stop && over) {
      draft_.decide(ForgetInstance{id, placement.status.failed ? "it had failed" : "stopped"},
                    {&placement});
      changed.insert(placement.workload);
      const auto record = draft_.state().workloads.find(placement.workload);
      if (record == draft_.state().workloads.end()) continue;
      if (record->second.revision != placement.revision) made_room_.insert(placement.workload);
      if (record->second.spec.exclusive) ended_on_.emplace(placement.workload, placement.node);
    }
  }
  // Reopened last, because their position in the planning order depends on made_room_.
  for (const std::string& workload : changed) reopen(workload);
}

std::string PlanningRound::activate(const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  if (!has_active(spec) || draft_.context().version < Activate::kKind.since) return "";
  if (record.replicas() == 0 && !spec.on_every_node) return "";
  const Placements& placements = draft_.placed();
  Succession next =
      succession(draft_.state(), record, placements, draft_.now(), draft_.context().brakes);
  if (next.again != WallTime{}) draft_.replan_at(next.again);
  if (!next.activate) return std::move(next.wait);
  if (draft_.waits(why_not_activated(record, *next.activate)))
    return next.activate->reason + ", and no standby takes over";
  draft_.decide(std::move(*next.activate), placements);
  return std::move(next.wait);
}

std::string PlanningRound::why_not_activated(const WorkloadRecord& record, const Activate& wanted) {
  const Placements& placements = draft_.placed();
  const Placement& next = **std::ranges::find(placements, wanted.instance, &Placement::instance);
  const auto holder = std::ranges::find_if(placements, &Placement::active);
  if (holder != placements.end() && !wanted.forced) return "";
  std::string why = holder == placements.end()
                        ? holds_.why_holder_is_awaited(record, next)
                        : holds_.why_no_failover(record, **holder, next.node);
  if (why.empty() && holder != placements.end())
    why = holds_.why_not_succeeded(**holder, next.node);
  for (const Placement* one : placements) {
    if (!why.empty() || !may_be_active_elsewhere(record, *one)) continue;
    const HolderFence fence = fence_of(draft_.state(), *one, next, placements);
    if (!fence.node.empty()) why = holds_.why_not_succeeded(*one, fence.node);
  }
  return why;
}

void PlanningRound::update_leases(const WorkloadRecord& record) {
  // A decision rebuilds the list of instances, but keeps their order.
  for (std::size_t at = 0; at < draft_.placed().size(); ++at) {
    const Placement& placement = *draft_.placed()[at];
    if (placement.lease == Duration{0}) continue;
    if (placement.wanted == Wanted::Run && draft_.context().version >= SetFencing::kKind.since &&
        must_be_fenced(draft_.state(), record, placement, draft_.placed()) ==
            placement.fencing.is_off()) {
      draft_.decide(SetFencing{placement.instance, !placement.fencing.is_off()}, {&placement});
      continue;
    }
    BoxedOptional<Promisers> next =
        next_promisers(draft_.state(), placement, draft_.placed(), draft_.context().is_gone);
    if (next != placement.promisers)
      draft_.decide(SetPromisers{placement.instance, placement.token, std::move(next)},
                    {&placement});
  }
}

}  // namespace

Plan Planner::plan(const ClusterState& state, WallTime at, const PlanContext& context) {
  occupancy_.follow(state);
  agenda_.follow(state, occupancy_, context.version);
  PlanDraft draft(state, at, context, occupancy_);
  PlanningRound round(draft, agenda_);
  Plan made = round.run();
  instances_read_ = round.instances_read();
  return made;
}

Plan plan(const ClusterState& state, WallTime at, const PlanContext& context) {
  return Planner().plan(state, at, context);
}

}  // namespace muster::failover
