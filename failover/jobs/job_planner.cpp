#include "failover/jobs/job_planner.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/legacy_texts.h"
#include "base/quantity.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/preemption.h"

namespace muster::failover {
namespace {

constexpr Portion kDefaultParallel{10, true};
constexpr std::chrono::minutes kLostNodeTimeout{1};  // before a lost attempt counts as failed

// Returns 0 if no timeout runs. A release does not shorten the time of an earlier release's run,
// and its own time does not count while that run's process ends.
Duration timeout_of(const ClusterState& state, const WorkloadRecord& record, const JobRun& run) {
  if (!record.spec.job->schedule.empty()) return record.spec.job->timeout;
  for (const Placement* one : placements_of(state, record.spec.name)) {
    if (!run.placed && run.attempts == 0 && one->run < run.number && one->wanted == Wanted::Stop &&
        !one->lost)
      return {};
    if (one->run != run.number || one->wanted == Wanted::Stop) continue;
    const auto former = std::ranges::find(record.former, one->revision, &FormerSpec::revision);
    if (former != record.former.end() && former->spec.job) return former->spec.job->timeout;
  }
  return record.spec.job->timeout;
}

}  // namespace

void JobPlanner::run_job() {
  const std::string& name = record_.spec.name;
  const JobRecord& job = draft_.state().jobs.at(name);
  std::map<std::uint64_t, Attempts> attempts;
  for (const Placement* placement : Placements(draft_.occupancy().instances_of(name))) {
    if (placement->wanted == Wanted::Stop) continue;
    const JobRun* run = job.find(placement->run);
    const bool anywhere = run != nullptr && !run->tasks.empty() && run->tasks.front().node.empty();
    if (anywhere || (run != nullptr &&
                     std::ranges::binary_search(run->tasks, placement->node, {}, &RunTask::node))) {
      attempts[run->number][anywhere ? "" : placement->node] = placement;
    } else if (run != nullptr && may_finish(*run, *placement)) {
      if (!placement->lost) finishing_.push_back(placement);
    } else {
      draft_.act(*placement,
                 {Cause::RunEnded, placement->run == 0 ? "it is a job now" : "its run is over"});
    }
  }
  const JobRun* awaited = nullptr;
  for (const JobRun& run : job.runs) {
    if (run.state != RunState::Running) continue;
    draft_.keep_on_agenda();
    if (awaited != nullptr && !run.placed) {
      draft_.wait("run " + std::to_string(run.number) + " starts when run " +
                  std::to_string(awaited->number) +
                  " has ended; `job.overlap: replace` would stop that");
      continue;
    }
    // Such a run finishes its attempts, but gets no more: they would have the new revision.
    const bool yields = job.is_followed(run, *record_.spec.job);
    if (yields) awaited = &run;
    if (advance(run, attempts[run.number])) continue;
    if (!yields) {
      attempt(run, attempts[run.number]);
    } else if (attempts[run.number].empty()) {
      draft_.decide(AdvanceRun{name, run.number});
    }
  }
  // The job's alert keeps firing between a run that found no node and the next run.
  const bool still = draft_.is_unplaceable(name) && !record_.spec.on_every_node && !job.suspended &&
                     !record_.spec.job->schedule.empty() &&
                     draft_.occupancy().instances_of(name).empty() &&
                     placer_.choose(record_.spec, {}).node.empty();
  if (still) draft_.keep_on_agenda();
  if (!draft_.is_stuck() && !still) draft_.placeable();
}

// Whether an attempt that was given up while its node was out of reach is left to finish. Nothing
// repeats its work, so stopping it would leave that half done.
bool JobPlanner::may_finish(const JobRun& run, const Placement& attempt) {
  const auto node = draft_.state().nodes.find(attempt.node);
  if (run.state == RunState::Replaced || done(attempt) || attempt.exclusive ||
      attempt.status.phase == Phase::Stopped || node == draft_.state().nodes.end())
    return false;
  const JobSpec& spec = *record_.spec.job;
  const bool is_followed =
      std::ranges::any_of(draft_.state().jobs.at(record_.spec.name).runs, [&](const JobRun& later) {
        return later.number > run.number && later.state == RunState::Running;
      });
  if (is_followed && spec.overlap != Overlap::Allow &&
      (attempt.lost || spec.overlap == Overlap::Replace))
    return false;
  WallTime until = WallTime::max();
  if (spec.timeout != Duration{0}) until = draft_.since(run.began) + in_ms(spec.timeout);
  if (node->second.maintenance == Maintenance::Draining)
    until = std::min(until, node->second.drain_by);
  if (until != WallTime::max()) draft_.replan_at(until);
  draft_.keep_on_agenda();
  return draft_.now() < until;
}

bool JobPlanner::has_another_node(const RunTask& task, const Placement& attempt) const {
  if (!task.node.empty() || task.failed_on.size() >= kFailedOnMax) return false;
  const Choice other = placer_.choose(record_.spec, {task.failed_on, attempt.node});
  return !other.node.empty() && !other.last_resort;
}

// Whether the job waits for the failed node, on which the lost attempt may still be running.
bool JobPlanner::waits_for_node(const Placement& lost) {
  const auto node = draft_.state().nodes.find(lost.node);
  if (lost.permit == StartPermit::Withheld || node == draft_.state().nodes.end() ||
      node->second.state != NodeState::Failed)
    return false;
  if (!draft_.is_before(draft_.since(node->second.since) + kLostNodeTimeout)) return false;
  draft_.wait(instance_text(lost) + " is out of reach: its node is awaited for a minute");
  return true;
}

bool JobPlanner::is_next_run_due(const JobRun& run) {
  const JobRecord& job = draft_.state().jobs.at(record_.spec.name);
  if (record_.spec.job->schedule.empty() || draft_.context().clock_doubted) return false;
  if (job.last > run.scheduled) return true;
  return !job.suspended && job.next != WallTime{} && !draft_.is_before(job.next);
}

std::string JobPlanner::why_too_late(const JobRun& run) {
  const Duration deadline = starting_deadline_of(*record_.spec.job);
  if (deadline == Duration{0} || draft_.context().clock_doubted) return "";
  if (draft_.is_before(run.scheduled + in_ms(deadline) + std::chrono::milliseconds(1))) return "";
  return "it could not start within its startingDeadline of " + duration_text(deadline);
}

std::optional<TaskResult> JobPlanner::result_of(const RunTask& task, const Placement* attempt) {
  const auto found = draft_.state().nodes.find(attempt != nullptr ? attempt->node : task.node);
  const bool gone = found == draft_.state().nodes.end() ||
                    found->second.state != NodeState::Alive || found->second.cut_off;
  if (attempt == nullptr) {
    if (task.node.empty()) return std::nullopt;
    auto why = found == draft_.state().nodes.end() ? std::nullopt
                                                   : why_unsuited(found->second, record_.spec);
    if (!why && gone) return TaskResult{task.node, 0, TaskEnd::Abandoned, task.node + " is gone"};
    if (!why) why = why_closed(found->second);
    if (!why) return std::nullopt;
    const NodeInfo& node = found->second.info;
    const bool meant = node.takes_workloads && unmet_constraint(node, record_.spec) == nullptr;
    return TaskResult{task.node, 0, TaskEnd::Skipped,
                      meant ? "not on " + task.node + ": " + *why : ""};
  }
  const Placement& placement = *attempt;
  const auto make_result = [&](TaskEnd end, std::string why) {
    return TaskResult{task.node, placement.instance, end, std::move(why)};
  };
  if (succeeded(placement)) return make_result(TaskEnd::Succeeded, "");
  if (placement.unconfirmed && (done(placement) || gone || draft_.nodes().has_lost(placement))) {
    return make_result(TaskEnd::Abandoned,
                       instance_text(placement) + ": " +
                           (done(placement) ? placement.status.why : kOutcomeLostInRestore));
  }
  const bool is_lost = draft_.nodes().has_lost(placement) && !done(placement);
  if (cannot_start(placement.status) && !is_lost && has_another_node(task, placement))
    return make_result(TaskEnd::Moved, instance_text(placement) + ": " + placement.status.why);
  // Only systemd restarts an attempt. Any other one in back-off has not begun, and is tried again.
  const bool is_tried_again = placement.status.phase == Phase::Backoff &&
                              !placement.status.cannot_start && record_.spec.unit.empty();
  if (is_failing(placement) && !is_tried_again) {
    const std::string words = placement.status.failures ? placement.status.failures->summary() : "";
    return make_result(TaskEnd::Failed, instance_text(placement) + ": " + placement.status.why +
                                            (words.empty() ? "" : ": " + words));
  }
  const bool is_away = is_lost || (gone && placement.status.phase == Phase::Pending);
  if (is_away && waits_for_node(placement)) return std::nullopt;
  std::string why = is_away ? "is lost with its node" : why_ended(placement);
  if (why.empty()) return std::nullopt;
  why = instance_text(placement) + " " + why;
  // An older master repeats a task that is Lost without a limit.
  TaskEnd end =
      is_away && draft_.context().version >= kRelease0_13 ? TaskEnd::Lost : TaskEnd::Failed;
  if (!task.node.empty()) return make_result(end == TaskEnd::Lost ? end : TaskEnd::Abandoned, why);
  if (placement.permit == StartPermit::Withheld) end = TaskEnd::Moved;
  if (draft_.waits(holds_.why_not_replaced(record_, placement))) return std::nullopt;
  return make_result(end, std::move(why));
}

// Returns why an attempt on a node that is alive must end now; empty if it may go on.
std::string JobPlanner::why_ended(const Placement& attempt) {
  if (draft_.nodes().displaced.contains(attempt.instance))
    return "was ended, for " + draft_.nodes().displaced.at(attempt.instance).detail;
  const auto found = draft_.state().nodes.find(attempt.node);
  if (found == draft_.state().nodes.end()) return "";
  const NodeRecord& node = found->second;
  if (node.state != NodeState::Alive || node.cut_off || node.maintenance != Maintenance::Draining)
    return "";
  if (draft_.is_before(node.drain_by) || draft_.context().clock_doubted) return "";
  return "was ended at the deadline of a drain";
}

// Returns true if the run has changed. Further steps then wait for the next plan.
bool JobPlanner::advance(const JobRun& run, const Attempts& attempts) {
  AdvanceRun command{record_.spec.name, run.number};
  Placements ended;
  for (const RunTask& task : run.tasks) {
    const auto found = attempts.find(task.node);
    const Placement* placement = found == attempts.end() ? nullptr : found->second;
    std::optional<TaskResult> result = result_of(task, placement);
    if (!result) continue;
    command.results.push_back(std::move(*result));
    if (placement != nullptr) ended.push_back(placement);
  }
  if (const Duration timeout = timeout_of(draft_.state(), record_, run); timeout != Duration{0}) {
    const WallTime due = draft_.since(run.began) + in_ms(timeout);
    draft_.replan_at(due);
    if (draft_.now() >= due && draft_.context().clock_doubted)
      draft_.replan_at(draft_.now() + std::chrono::seconds(1));
    if (draft_.now() >= due && !draft_.context().clock_doubted)
      command.failure = "it has not ended within its timeout of " + duration_text(timeout);
  }
  const bool unstarted = !run.placed && run.attempts == 0 && attempts.empty() &&
                         command.results.empty() && !run.tasks.empty();
  if (unstarted && command.failure.empty()) {
    command.failure = why_too_late(run);
    command.missed = !command.failure.empty();
  }
  for (const auto& [node, placement] : command.failure.empty() ? Attempts() : attempts) {
    if (std::ranges::count(ended, placement) != 0) continue;
    command.results.push_back({node, placement->instance, TaskEnd::Abandoned, command.failure});
    ended.push_back(placement);
  }
  if (command.results.empty() && command.failure.empty() && !run.tasks.empty()) return false;
  draft_.decide(std::move(command), ended);
  return true;
}

void JobPlanner::attempt(const JobRun& run, const Attempts& attempts) {
  const WorkloadSpec& spec = record_.spec;
  const std::string which = "run " + std::to_string(run.number);
  if (draft_.waits(holds_.why_not_yet(record_))) return;
  std::set<NodeName> ending;  // nodes whose replaced or timed-out attempts must exit first
  for (const Placement* placement : joined(draft_.instances().stopping, finishing_)) {
    if (!done(*placement) && spec.job->overlap != Overlap::Allow) ending.insert(placement->node);
  }
  const std::size_t most =
      std::max(1U, spec.job->parallel.value_or(kDefaultParallel)
                       .rounded_down(run.tasks.size() + run.succeeded + run.failed));
  // A task that waits for a node must not hold up the next run.
  const auto gives_way = [&](const RunTask& task, const std::string& why) {
    if (!is_next_run_due(run)) return false;
    AdvanceRun command{spec.name, run.number};
    const std::string until = why + " until the next run was due";
    command.missed = task.node.empty() && !run.placed && run.attempts == 0;
    if (command.missed) command.failure = until;
    if (!command.missed) command.results.push_back({task.node, 0, TaskEnd::Abandoned, until});
    return draft_.decide(std::move(command));
  };
  std::size_t running = attempts.size();
  for (auto task = run.tasks.begin(); task != run.tasks.end() && running < most; ++task) {
    if (attempts.contains(task->node)) continue;
    if (task->not_before > draft_.now() && task->not_before <= draft_.now() + kRetryMax) {
      draft_.replan_at(task->not_before);
      draft_.wait(which + " is tried again at " + utc_text(task->not_before) +
                  (task->node.empty() ? ", after " + run.why : " on " + task->node));
      continue;
    }
    if (task->node.empty() ? !ending.empty() : ending.contains(task->node)) {
      draft_.wait(which + " starts when the instance before it has ended");
      continue;
    }
    Choice choice{task->node, "once on every node"};
    if (task->node.empty()) {
      choice = placer_.choose(spec, {.given_up_on = task->failed_on, .with_grounds = true});
      if (choice.node.empty() && !preempt(draft_, holds_, record_) &&
          !gives_way(*task, "no node could take it"))
        placer_.find_no_room();
      if (choice.node.empty()) return;
    } else if (const auto why =
                   draft_.occupancy().why_not(draft_.state().nodes.at(task->node), spec)) {
      if (preempt(draft_, holds_, record_, task->node)) continue;
      if (gives_way(*task, task->node + ": " + *why)) return;
      draft_.wait(task->node + ": " + *why);
      continue;
    }
    draft_.decide(PlaceInstance{.workload = spec.name,
                                .revision = record_.revision,
                                .node = std::move(choice.node),
                                .reason = which + "; " + choice.reason,
                                .grounds = std::move(choice.grounds),
                                .run = run.number,
                                .cause = Cause::RunEnded},
                  spec.exclusive ? draft_.occupancy().instances_of(spec.name) : Placements());
    ++running;
  }
}

}  // namespace muster::failover
