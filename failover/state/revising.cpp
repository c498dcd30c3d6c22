#include "failover/state/revising.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/model/restart_escalation.h"
#include "failover/state/applying.h"
#include "failover/state/commands_counts.h"
#include "failover/state/commands_jobs.h"
#include "failover/state/limits.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// True if the instances seem healthy. Used for instances that were never rolled out, and so have no
// RolloutHealth.
bool instances_seem_healthy(const ClusterState& state, const WorkloadRecord& record) {
  bool any = false;
  for (const Placement* placement : placements_of(state, record.spec.name)) {
    if (placement->lost || placement->wanted == Wanted::Stop) continue;
    const Phase phase = placement->status.phase;
    if (placement->revision != record.revision || placement->status.failed) return false;
    if (cannot_start(placement->status) && state.version >= kRelease0_10)
      continue;  // the node is at fault
    if (phase == Phase::Backoff || phase == Phase::Refused) return false;
    any = any || phase == Phase::Ready;
  }
  return any;
}

template <class Test>
bool any_wanted_instance(const ClusterState& state, const WorkloadRecord& record,
                         const Test& test) {
  return std::ranges::any_of(placements_of(state, record.spec.name),
                             [&](const Placement* placement) {
                               return placement->wanted == Wanted::Run && test(*placement);
                             });
}

// A workload that runs once has no health to wait for, and a rollback must not run it again.
bool runs_once(const WorkloadSpec& spec) { return spec.restart.when == RestartWhen::Never; }

bool equal_except_replicas(WorkloadSpec one, const WorkloadSpec& other) {
  one.replicas = other.replicas;
  return one == other;
}

Revision to_past_revision(const ClusterState& state, const WorkloadRecord& record,
                          const RevisionChange& change) {
  const WorkloadRollout& roll = record.roll;
  Revision past{record.revision,   record.spec, record.pins,
                record.applied_at, roll.by,     roll.comment};
  const bool fully_healthy = record.spec.job || roll.stage == Stage::Done ||
                             (roll.stage == Stage::None && instances_seem_healthy(state, record));
  past.outcome = change.cause == RevisionCause::Revert ? RevisionOutcome::Reverted
                 : fully_healthy                       ? RevisionOutcome::Done
                                                       : RevisionOutcome::Superseded;
  past.failure = roll.pause == Pause::Failed ? roll.why : change.why;
  return past;
}

void remember_revision(ClusterState& state, const std::string& workload, const Revision& past,
                       std::uint64_t stable) {
  PackedList<Revision>& all = state.revisions[workload].past;
  all.push_back(past);
  if (all.size() >= kRevisionsKept) all.erase(all.at(0).number == stable ? 1 : 0);
}

// Moves the instances whose revisions are in `same` to the current revision, except `excluded` and
// those that cannot keep running with its files. With `trusted`, ready instances count as healthy.
void adopt_instances(Applying& applying, const WorkloadRecord& record,
                     const std::set<std::uint64_t>& same, const std::set<InstanceId>& excluded,
                     bool trusted) {
  ClusterState& state = applying.state();
  if (same.empty()) return;
  const auto continues = [&](const Placement& one) {
    return same.contains(one.revision) && !excluded.contains(one.instance) &&
           fit_of(one, record.spec, record.pins) != Fit::Replaced;
  };
  edit_placements(
      state, placements_of(state, record.spec.name), continues, [&](Placement& placement) {
        if (applying.keeps_revisions() && (trusted || placement.revision + 1 != record.revision))
          placement.restarts_before = placement.setbacks();
        placement.revision = record.revision;
        if (fit_of(placement, record.spec, record.pins) != Fit::AtOnce) return;
        placement.pins = record.pins;
        if (trusted && placement.status.phase == Phase::Ready)
          placement.rollout_health = RolloutHealth::Healthy;
      });
}

void start_rollout(Applying& applying, WorkloadRecord& record, const RevisionChange& change,
                   std::uint64_t stable, bool returns) {
  ClusterState& state = applying.state();
  const WorkloadSpec& spec = record.spec;
  const bool was_open = record.roll.open();
  std::vector<UsedIndex> used = std::move(record.roll.has_run_as);
  record.roll = {.rollback_to = change.like, .why = change.why};
  if (was_open && !returns && change.like == 0) record.roll.has_run_as = std::move(used);
  if (record.revision == 1 || runs_once(spec)) return;
  const auto is_behind = [&](const Placement& placement) {
    const bool given_up = placement.status.phase == Phase::Done && placement.status.failed;
    return !placement.lost && !is_new(record, placement) && (stable != 0 || !given_up);
  };
  if (!was_open && !any_wanted_instance(state, record, is_behind)) return;
  const bool at_once = change.cause == RevisionCause::Revert || returns || spec.exclusive;
  record.roll.stage = at_once || update_of(spec).canary == 0 ? Stage::All : Stage::Canary;
  record.roll.progress_at = applying.at();
  const std::optional<Revision> back = state.revisions.at(spec.name).find(stable);
  const auto has_work = [](const Placement& placement) {
    return placement.status.phase != Phase::Done || placement.status.failed;
  };
  if (back && !runs_once(back->spec) && first_deleted_version(state, back->pins).empty() &&
      (was_open || any_wanted_instance(state, record, has_work))) {
    record.roll.stable = stable;
    const auto is_stable = [&](const FormerSpec& one) { return one.revision == stable; };
    if (std::none_of(record.former.begin(), record.former.end(), is_stable))
      record.former.insert(record.former.begin(), {stable, back->spec});
  }
  if (change.cause == RevisionCause::Revert) return;
  applying.events().add("rollout-began", {"workload", spec.name},
                        {{"revision", std::to_string(record.revision)},
                         {"canaries", record.roll.stage == Stage::Canary ? "true" : ""}});
}

// The revision whose builds of the image the new one runs; 0 if it looks the image up again. Only a
// restart does that for the same name. `returns_to` is 0, or a revision that it equals.
std::uint64_t builds_source(const WorkloadRecord& record, const WorkloadSpec& before,
                            const RevisionChange& change, std::uint64_t returns_to) {
  if (change.cause == RevisionCause::Revert) return change.like;
  if (returns_to != 0) return returns_to;
  const bool looks_up =
      change.cause == RevisionCause::Restart || change.cause == RevisionCause::Retried;
  return looks_up || before.image != record.spec.image ? 0 : record.revision - 1;
}

}  // namespace

bool runs_alike(const ClusterState& state, const WorkloadSpec& one, const WorkloadSpec& other) {
  return runs_the_same(one, other) && (state.version >= kRelease0_10 || one.labels == other.labels);
}

std::optional<Revision> last_healthy(const ClusterState& state, const WorkloadRecord& record,
                                     bool other) {
  const auto kept = state.revisions.find(record.spec.name);
  if (kept == state.revisions.end()) return std::nullopt;
  return kept->second.past.find_last([&](const Revision& one) {
    return one.outcome == RevisionOutcome::Done &&
           !(other && runs_the_same(one.spec, record.spec) &&
             one.spec.labels == record.spec.labels && same_contents(one.pins, record.pins) &&
             image_builds_of(record, one.number) == image_builds_of(record, record.revision));
  });
}

std::string failure_of(const ClusterState& state, const WorkloadRecord& record,
                       const WorkloadSpec& spec, const Pins& pins) {
  if (runs_alike(state, record.spec, spec) && same_contents(record.pins, pins)) {
    const bool again = record.roll.pause == Pause::Failed && record.spec == spec;
    return again ? "revision " + std::to_string(record.revision) + ": " + record.roll.why : "";
  }
  const auto kept = state.revisions.find(spec.name);
  if (kept == state.revisions.end()) return "";
  const auto judged = kept->second.past.find_last([&](const Revision& one) {
    return (one.outcome == RevisionOutcome::Done || !one.failure.empty()) &&
           equal_except_replicas(one.spec, spec) && same_contents(one.pins, pins);
  });
  if (!judged || judged->outcome == RevisionOutcome::Done) return "";
  return "revision " + std::to_string(judged->number) + ": " + judged->failure;
}

Status check_revision_limits(const Applying& applying, const RevisionChange& change) {
  const ClusterState& state = applying.state();
  if (!applying.enforces_limits()) return {};
  const auto known = state.workloads.find(change.spec.name);
  WorkloadRecord next;
  if (known != state.workloads.end())
    next = {.spec = known->second.spec, .count = known->second.count};
  recount(next, change);
  return check_workload_limits(state, change.spec,
                               next.count ? next.count->replicas : change.spec.replicas);
}

void revise(Applying& applying, WorkloadRecord& record, const RevisionChange& change) {
  ClusterState& state = applying.state();
  const bool fresh = record.spec.name.empty();
  const RevisionCause cause = change.cause;
  const WorkloadSpec before = record.spec;
  const bool alike = !fresh && runs_alike(state, before, change.spec);
  const bool continues = alike && same_contents(record.pins, change.pins) &&
                         (cause == RevisionCause::Applied || cause == RevisionCause::Files);
  std::set<InstanceId> failed = given_up_everywhere(state, record);
  std::uint64_t stable = record.roll.open() ? record.roll.stable : 0;
  bool was_fully_healthy = false;
  if (!fresh && applying.keeps_revisions()) {
    const Revision past = to_past_revision(state, record, change);
    was_fully_healthy = past.outcome == RevisionOutcome::Done;
    remember_revision(state, before.name, past, stable);
    const std::optional<Revision> healthy = last_healthy(state, record, false);
    if (!record.roll.open() && healthy) stable = healthy->number;
  }
  if (!fresh && interim::keeps_former_specs(applying.version()))
    record.former.push_back({record.revision, before});
  std::set<std::uint64_t> same;  // revisions whose instances already run the new spec
  if (alike && cause != RevisionCause::Restart) same.insert(record.revision);
  for (FormerSpec& former : record.former) {
    former.restarted = former.restarted || cause == RevisionCause::Restart;
    const bool stays = !former.restarted || cause == RevisionCause::Revert;
    if (stays && runs_alike(state, former.spec, change.spec)) same.insert(former.revision);
  }
  if (cause == RevisionCause::Retried && record.roll.pause == Pause::Failed) {
    for (const Placement* placement : placements_of(state, before.name)) {
      if (is_new(record, *placement) && placement->rollout_health != RolloutHealth::Healthy)
        failed.insert(placement->instance);
    }
  }
  if (record.replicas() == 0 && record.roll.open()) record.roll.progress_at = applying.at();
  recount(record, change);
  record.revision = fresh ? 1 : record.revision + 1;
  record.after_met = record.after_met && alike && before.after == change.spec.after;
  std::erase_if(record.start_failures, [&](const StartFailure& one) {
    return !continues && one.revision + 1 == record.revision && one.revision != stable;
  });
  for (StartFailure& one : record.start_failures) {
    if (continues && one.revision + 1 == record.revision) one.revision = record.revision;
  }
  if (alike && record.start_time.revision != 0 && record.start_time.revision + 1 == record.revision)
    record.start_time.revision = record.revision;
  record.spec = change.spec;
  record.pins = change.pins;
  record.applied_at = applying.at();
  if (cause != RevisionCause::Files) record.may_have_run = false;
  const std::optional<Revision> back =
      stable == 0 ? std::nullopt : state.revisions.at(before.name).find(stable);
  const bool returns = back && cause != RevisionCause::Restart && !continues &&
                       runs_alike(state, back->spec, record.spec) &&
                       same_contents(back->pins, record.pins);
  inherit_image_builds(state, record, builds_source(record, before, change, returns ? stable : 0));
  adopt_instances(applying, record, same, failed, returns);
  if (applying.keeps_revisions()) {
    WorkloadRollout& roll = record.roll;
    if (!continues) {
      start_rollout(applying, record, change, stable, returns);
    } else if (!roll.open()) {
      roll = {.stage = was_fully_healthy ? Stage::Done : Stage::None};
    } else if (roll.pause > Pause::Asked && before.update != record.spec.update) {
      resume_rollout(applying, record);
    }
    roll.by = applying.by().name;
    roll.comment = change.comment;
    update_job_record(applying, before, record, cause);
  }
  if (interim::keeps_former_specs(applying.version())) prune_former(state, record.spec.name);
}

std::set<InstanceId> given_up_everywhere(const ClusterState& state, const WorkloadRecord& record) {
  std::set<InstanceId> failed;
  for (const Placement* placement : placements_of(state, record.spec.name)) {
    if (given_up(record, *placement) == GivenUp::Everywhere) failed.insert(placement->instance);
  }
  return failed;
}

void prune_former(ClusterState& state, const std::string& workload) {
  const auto found = state.workloads.find(workload);
  if (found == state.workloads.end() || found->second.former.empty()) return;
  const std::uint64_t stable = found->second.roll.open() ? found->second.roll.stable : 0;
  std::set<std::uint64_t> run{stable};
  for (const Placement* placement : placements_of(state, workload)) run.insert(placement->revision);
  std::vector<FormerSpec>& former = state.workloads[workload].former;
  std::erase_if(former, [&](const FormerSpec& one) { return !run.contains(one.revision); });
  while (former.size() > kFormerSpecsMax) {
    former.erase(former.begin() + (former.front().revision == stable ? 1 : 0));
  }
}

const WorkloadSpec& spec_of(const WorkloadRecord& record, std::uint64_t revision) {
  for (const FormerSpec& former : record.former) {
    if (former.revision == revision) return former.spec;
  }
  return record.spec;
}

std::string resume_rollout(Applying& applying, WorkloadRecord& record) {
  ClusterState& state = applying.state();
  WorkloadRollout& roll = record.roll;
  if (std::exchange(roll.pause, Pause::No) != Pause::Asked) roll.why.clear();
  roll.progress_at = applying.at();
  roll.refused_on.clear();
  edit_placements(state, placements_of(state, record.spec.name), [&](Placement& placement) {
    placement.restarts_before = placement.setbacks();
    placement.failed_promotions = 0;
    const bool over = placement.status.failed || placement.status.phase == Phase::Refused;
    if (over && is_new(record, placement)) applying.end_instance(placement, Cause::RevisionFailed);
  });
  return applying.events().announce("rollout-resumed", {"workload", record.spec.name},
                                    {{"revision", std::to_string(record.revision)}});
}

}  // namespace muster::failover
