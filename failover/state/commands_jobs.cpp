// Applies the commands for jobs. A run's record counts everything that the run has done, because
// the instances of its attempts are forgotten when they exit.
#include "failover/state/commands_jobs.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/commands_failover.h"
#include "failover/state/revising.h"

namespace muster::failover {
namespace {

// The first delay before a failed attempt is retried. It doubles each time, as for Kubernetes Jobs.
constexpr std::chrono::seconds kRetryFirst{10};
// Limits JobRun::why, which lists the nodes on which a run has not succeeded.
constexpr std::size_t kRunReasonBytesMax = 1000;

bool is_running(const JobRun& run) { return run.state == RunState::Running; }

void prune_runs(JobRecord& job) {
  std::map<RunState, std::size_t> newer;
  for (auto run = job.runs.end(); run != job.runs.begin();) {
    const RunState state = (--run)->state;
    const std::size_t kept = state == RunState::Succeeded ? kGoodRunsKept : kBadRunsKept;
    if (state != RunState::Running && ++newer[state] > kept) run = job.runs.erase(run);
  }
}

Status check_overlap(const WorkloadSpec& spec, const JobRecord& job) {
  const std::size_t running = job.running();
  const Overlap rule = spec.job->overlap;
  if (rule == Overlap::Replace || running < (rule == Overlap::Allow ? kRunningMax : 1)) return {};
  return fail(Code::Conflict,
              spec.name + " is running, and " +
                  (rule == Overlap::Forbid ? "its overlap is forbid" : "no more runs may at once"));
}

// Cancels the delay of all pending retries. Returns false if no retry was waiting.
bool cancel_retry_delays(JobRecord& job, WallTime now) {
  bool any = false;
  for (JobRun& run : job.runs) {
    for (RunTask& task : run.tasks) any = std::exchange(task.not_before, {}) > now || any;
  }
  return any;
}

tl::unexpected<Error> no_job(const std::string& name) {
  return fail(Code::NotFound,
              "no job is named \"" + name + "\": `muster job list` lists those there are");
}

void end_run(Applying& applying, const std::string& name, JobRun& run, RunState state) {
  run.state = state;
  run.ended = applying.at();
  run.tasks.clear();
  applying.events().add(
      state == RunState::Replaced ? "run-ended.replaced" : "run-ended", {"workload", name},
      {{"run", std::to_string(run.number)}, {"state", to_text(state)}, {"reason", run.why}});
}

bool has_attempt(const ClusterState& state, const std::string& name, const JobRun& run) {
  return std::ranges::any_of(placements_of(state, name), [&](const Placement* placement) {
    return placement->run == run.number && placement->wanted == Wanted::Run;
  });
}

enum class Replaces { None, Waiting, All };  // which of the runs that have not ended

Replaces replaced_by_next_run(const WorkloadSpec& spec) {
  return spec.job->overlap == Overlap::Replace ? Replaces::All : Replaces::None;
}

// A run that has no attempt now would continue with the new revision, so the new run replaces it.
Replaces replaced_by_revision(const ClusterState& state, const WorkloadSpec& spec) {
  const bool all = state.version < kRelease0_12 || spec.job->overlap == Overlap::Replace ||
                   state.jobs.at(spec.name).running() >= kRunningMax;
  return all ? Replaces::All : Replaces::Waiting;
}

// Ends the runs before run `next`.
void replace_runs(Applying& applying, const std::string& name, std::uint64_t next, Replaces which) {
  ClusterState& state = applying.state();
  for (JobRun& other : state.jobs[name].runs) {
    if (which == Replaces::None || !is_running(other) || other.number >= next ||
        (which == Replaces::Waiting && has_attempt(state, name, other)))
      continue;
    other.why = "run " + std::to_string(next) + " has taken its place";
    end_run(applying, name, other, RunState::Replaced);
  }
}

std::string begin_run(Applying& applying, const WorkloadSpec& spec, WallTime scheduled,
                      Replaces replaces) {
  ClusterState& state = applying.state();
  JobRecord& job = state.jobs[spec.name];
  replace_runs(applying, spec.name, job.next_run, replaces);
  JobRun run{.number = job.next_run++,
             .scheduled = scheduled,
             .began = applying.at(),
             .by = applying.by().name};
  if (spec.on_every_node) {
    for (const auto& [name, node] : state.nodes) {
      if (node.state == NodeState::Alive) run.tasks.push_back({name});
    }
  } else {
    run.tasks.emplace_back();
  }
  applying.events().add("run-began", {"workload", spec.name},
                        {{"run", std::to_string(run.number)}, {"scheduled", utc_text(scheduled)}});
  std::string text = "run " + std::to_string(run.number) + " of " + spec.name + " has begun";
  job.runs.push_back(std::move(run));
  prune_runs(job);
  return text;
}

void end_task(Applying& applying, const WorkloadSpec& spec, JobRun& run, const TaskResult& result) {
  ClusterState& state = applying.state();
  const auto task =
      std::lower_bound(run.tasks.begin(), run.tasks.end(), result.node,
                       [](const RunTask& one, const NodeName& node) { return one.node < node; });
  if (task == run.tasks.end() || task->node != result.node) return;
  const bool counts_losses = state.version >= kRelease0_13;
  const bool has_failed =
      result.end == TaskEnd::Failed || (result.end == TaskEnd::Lost && counts_losses);
  // A task for one node cannot go on without it.
  const bool last = result.end == TaskEnd::Abandoned ||
                    (has_failed && (task->failures >= retries_of(*spec.job, state.version) ||
                                    (result.end == TaskEnd::Lost && !task->node.empty())));
  if (result.instance != 0) {
    Placement* placement = state.placements.edit(result.instance);
    if (placement == nullptr || placement->run != run.number || placement->wanted == Wanted::Stop)
      return;
    // It has got its permit since this was planned.
    if (result.end == TaskEnd::Moved && placement->permit == StartPermit::Given &&
        !cannot_start(placement->status))
      return;
    // A lost attempt that has begun, and that nothing repeats, may still finish its work.
    if (result.end != TaskEnd::Lost || !last || placement->status.pid == 0)
      applying.end_instance(*placement,
                            result.end == TaskEnd::Lost ? Cause::NodeLost : Cause::RunEnded);
    ++run.attempts;
    run.instance = result.instance;
    task->failed_on.push_back(placement->node);
    if (task->failed_on.size() > kFailedOnMax) task->failed_on.erase(task->failed_on.begin());
  }
  if (task->node.empty()) {
    run.why = result.why;
  } else if ((last || result.end == TaskEnd::Skipped) && !result.why.empty() &&
             run.why.size() < kRunReasonBytesMax) {
    run.why += (run.why.empty() ? "" : "; ") + result.why.substr(0, kRunReasonBytesMax);
    if (run.why.size() >= kRunReasonBytesMax) run.why += "; perhaps more";
  }
  if (result.end == TaskEnd::Moved) return;
  if (result.end == TaskEnd::Lost && !last) {
    if (applying.keeps_conditions()) ++(counts_losses ? task->failures : task->losses);
    return add_setback(applying, state.workloads[spec.name].setbacks,
                       {.what = "repeated: " + result.why});
  }
  if (result.end == TaskEnd::Failed && !last) {
    task->not_before =
        applying.at() + std::min<std::chrono::seconds>(
                            kRetryFirst * (1 << std::min(task->failures, 6U)), kRetryMax);
    ++task->failures;
    return;
  }
  if (result.end == TaskEnd::Succeeded) ++run.succeeded;
  if (last) ++run.failed;
  run.tasks.erase(task);
}

}  // namespace

void update_job_record(Applying& applying, const WorkloadSpec& before, const WorkloadRecord& record,
                       RevisionCause cause) {
  ClusterState& state = applying.state();
  const WorkloadSpec& spec = record.spec;
  if (!spec.job) {
    if (before.job) state.jobs.erase(spec.name);
    return;
  }
  const bool schedule_changed = !before.job || before.job->schedule != spec.job->schedule ||
                                before.job->time_zone != spec.job->time_zone;
  if (schedule_changed) {
    JobRecord& job = state.jobs[spec.name];
    job.last = std::max(job.last, applying.at());
    job.next = {};
  }
  const bool changed =
      schedule_changed || (cause != RevisionCause::Files && !runs_alike(state, before, spec));
  if (changed) cancel_retry_delays(state.jobs[spec.name], applying.at());
  if (!spec.job->schedule.empty()) return;
  if (changed) {
    begin_run(applying, spec, applying.at(), replaced_by_revision(state, spec));
  } else if (state.version >= kRelease0_12 && spec.job->overlap == Overlap::Replace) {
    JobRecord& job = state.jobs[spec.name];
    if (job.running() < 2) return;
    const auto newest = std::find_if(job.runs.rbegin(), job.runs.rend(), is_running);
    replace_runs(applying, spec.name, newest->number, Replaces::All);
    prune_runs(job);
  }
}

void permit_start(Placement& placement) {
  const InstanceStatus& status = placement.status;
  if (placement.permit == StartPermit::Withheld && placement.wanted == Wanted::Run &&
      (status.asks_to_begin || status.pid != 0))
    placement.permit = StartPermit::Given;
}

void count_attempt(Applying& applying, InstanceId instance, const std::string& why) {
  ClusterState& state = applying.state();
  const ClusterState& known = state;
  if (const Placement& one = known.placements.at(instance);
      known.version < kRelease0_13 || one.run == 0 || one.wanted == Wanted::Stop ||
      one.permit == StartPermit::Withheld || !known.jobs.contains(one.workload))
    return;
  const Placement attempt = known.placements.at(instance);
  const WorkloadSpec spec = known.workloads.at(attempt.workload).spec;
  JobRecord& job = state.jobs[attempt.workload];
  const auto run = std::ranges::find(job.runs, attempt.run, &JobRun::number);
  if (run == job.runs.end()) return;
  const bool has_succeeded = attempt.status.phase == Phase::Done && !attempt.status.failed;
  if (is_running(*run)) {
    const NodeName node = spec.on_every_node ? attempt.node : "";
    if (has_succeeded) return end_task(applying, spec, *run, {node, instance, TaskEnd::Succeeded});
    return end_task(applying, spec, *run,
                    {node, instance, TaskEnd::Failed, about(attempt) + " was ended: " + why});
  }
  // The run has failed only because this attempt was out of reach.
  if (!has_succeeded || run->state != RunState::Failed || run->failed != 1) return;
  run->failed = 0;
  ++run->succeeded;
  run->why.clear();
  job.last_success = applying.at();
  end_run(applying, spec.name, *run, RunState::Succeeded);
  prune_runs(job);
}

void note_attempt_gone(ClusterState& state, const std::string& name, WallTime at) {
  const auto record = std::as_const(state).workloads.find(name);
  if (state.version < kRelease0_12 || record == state.workloads.end() || !record->second.spec.job ||
      !record->second.spec.job->schedule.empty())
    return;
  for (JobRun& run : state.jobs[name].runs) {
    if (is_running(run) && !run.placed) run.began = at;
  }
}

std::string retry_failed_job(Applying& applying, const WorkloadSpec& spec) {
  const ClusterState& state = applying.state();
  if (state.version < kRelease0_12 || !spec.job || !spec.job->schedule.empty()) return "";
  const JobRecord& job = state.jobs.at(spec.name);
  const JobRun* last = job.last_ended();
  if (job.running() != 0 || last == nullptr || last->state != RunState::Failed) return "";
  return begin_run(applying, spec, applying.at(), Replaces::None);
}

Applying::Said Applying::operator()(const KeepSchedule& c) {
  const ClusterState& state = state_;
  if (!state.jobs.contains(c.workload)) return no_job(c.workload);
  const WorkloadRecord& record = state.workloads.at(c.workload);
  const JobRecord& known = state.jobs.at(c.workload);
  const bool past =
      (c.begins && c.until <= known.last) || (c.missed != 0 && c.missed_at <= known.last);
  if (past || record.revision != c.revision || known.suspended) {
    return fail(Code::Conflict, "job " + c.workload + " changed since its times were worked out");
  }
  if (Status ok = c.begins ? check_overlap(record.spec, known) : Status(); !ok) {
    return tl::unexpected(ok.error());
  }
  JobRecord& job = state_.jobs[c.workload];
  job.last = c.until;
  job.next = c.next;
  if (c.missed != 0) {
    job.runs.push_back({.number = job.next_run++,
                        .scheduled = c.missed_at,
                        .state = RunState::Missed,
                        .ended = at_,
                        .missed = c.missed,
                        .why = c.why});
    prune_runs(job);
    events_.add(c.missed == 1 ? "run-missed" : "run-missed.several", {"workload", c.workload},
                {{"count", std::to_string(c.missed)},
                 {"scheduled", utc_text(c.missed_at)},
                 {"reason", c.why}});
  }
  if (!c.begins) return "noted";
  return begin_run(*this, record.spec, c.until, replaced_by_next_run(record.spec));
}

Applying::Said Applying::operator()(const AdvanceRun& c) {
  JobRecord* job = state_.jobs.edit(c.workload);
  if (job == nullptr) return no_job(c.workload);
  const auto run = std::find_if(job->runs.begin(), job->runs.end(), [&](const JobRun& one) {
    return one.number == c.run && one.state == RunState::Running;
  });
  if (run == job->runs.end()) return fail(Code::Conflict, "that run of " + c.workload + " is over");
  const WorkloadSpec spec = std::as_const(state_).workloads.at(c.workload).spec;
  for (const TaskResult& result : c.results) end_task(*this, spec, *run, result);
  JobRun* const next = state_.version >= kRelease0_12 && job->is_followed(*run, *spec.job)
                           ? &*std::find_if(run + 1, job->runs.end(), is_running)
                           : nullptr;
  const bool continues = !run->tasks.empty() && c.failure.empty();
  if (continues && (next == nullptr || has_attempt(state_, c.workload, *run))) return "noted";
  if (next != nullptr && !next->placed) next->began = at_;  // its timeout does not count the wait
  if (continues) {
    replace_runs(*this, c.workload, next->number, Replaces::Waiting);
    prune_runs(*job);
    return "the run is over";
  }
  const bool succeeded = run->tasks.empty() && run->failed == 0 && run->succeeded != 0;
  if (!run->tasks.empty()) {
    run->why = c.failure;
  } else if (run->failed == 0 && !succeeded) {
    run->why = "no node can take it" + (run->why.empty() ? "" : "; " + run->why);
  }
  if (c.missed) run->missed = 1;
  if (succeeded) job->last_success = at_;
  end_run(*this, c.workload, *run,
          succeeded  ? RunState::Succeeded
          : c.missed ? RunState::Missed
                     : RunState::Failed);
  prune_runs(*job);
  return "the run is over";
}

Applying::Said Applying::operator()(const SteerJob& c) {
  JobRecord* job = state_.jobs.edit(c.workload);
  if (job == nullptr) return no_job(c.workload);
  const WorkloadSpec& spec = std::as_const(state_).workloads.at(c.workload).spec;
  if (c.order == JobOrder::Start) {
    if (Status ok = check_overlap(spec, *job); !ok) {
      if (cancel_retry_delays(*job, at_))
        return "the run of " + c.workload + " that waits for a retry is tried now";
      return tl::unexpected(ok.error());
    }
    return begin_run(*this, spec, at_, replaced_by_next_run(spec));
  }
  const bool suspends = c.order == JobOrder::Suspend;
  if (suspends && spec.job->schedule.empty())
    return fail(Code::Conflict, c.workload + " has no schedule");
  const char* kind = suspends ? "job-suspended" : "job-resumed";
  if (std::exchange(job->suspended, suspends) != suspends) {
    events_.add(kind, {"workload", c.workload});
    // Nobody has asked for the times that have passed meanwhile.
    if (!suspends && state_.version >= kRelease0_13) {
      job->last = std::max(job->last, at_);
      job->next = {};
    }
  }
  return unchanged(EventWriter::answer(kind, {"workload", c.workload}));
}

}  // namespace muster::failover
