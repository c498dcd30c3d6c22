// The rollout and job commands of state version 10 in the golden log (see golden_log.h).
#pragma once

#include <vector>

#include "base/model/command.h"

namespace muster::golden {

// `instance` is the ID that the next instance gets.
inline std::vector<CommandBody> rollout_examples(InstanceId instance) {
  NodeInfo node;
  node.name = "n22";
  node.labels = {{"old", "yes"}};
  node.state_version = kRelease0_9;
  WorkloadSpec one;
  one.name = "rolled";
  one.command = {"/bin/one"};
  one.update = UpdateSpec{.promote = Promotion::Manual, .max_unavailable = Portion{1}};
  one.update->gates = {{{MeasureKind::Metric, "errors_total", "/metrics", 81}, 0, kMillion}};
  one.scale = ScaleSpec{1, 5, {{{MeasureKind::Prometheus, "up", "http://10.0.0.9"}, kMillion}}};
  one.tolerations = {{"gpu", "yes", "NoExecute"}};
  WorkloadSpec two = one;
  two.command = {"/bin/two"};
  const auto ready = [](InstanceId id) {
    InstanceStatus status;
    status.instance = id;
    status.phase = Phase::Ready;
    return ReportInstances{{status}};
  };
  return {NodeUp{node},
          MarkNode{"n22", {{"disk", "ssd"}, {"old", ""}}, {{"gpu", "yes", TaintEffect::NoExecute}}},
          PutWorkload{one, "first"},
          PlaceInstance{"rolled", 1, "n22", 0, "room"},
          ready(instance),
          PutWorkload{two, "second"},
          PlaceInstance{"rolled", 2, "n22", 0, "canary"},
          PlaceInstance{"rolled", 1, "n22", 0, "stable"},
          ready(instance + 1),
          NoteHealthy{"rolled", 2, instance + 1},
          StepRollout{"rolled", 2, RolloutStep::PassOver, "refused", "n21"},
          StepRollout{"rolled", 2, RolloutStep::Await},
          SteerRollout{"rolled", RolloutOrder::Pause, 0, "lunch"},
          SteerRollout{"rolled", RolloutOrder::Promote},
          StepRollout{"rolled", 2, RolloutStep::Fail, "its deadline"},
          PutWorkload{two},
          StepRollout{"rolled", 3, RolloutStep::Finish},
          PutWorkload{two, "", true},
          SteerRollout{"rolled", RolloutOrder::Revert, 1},
          RestartWorkload{"rolled"},
          Autoscale{"rolled", 1, 3, "load"},
          ScaleWorkload{"rolled", 7},
          Rebalance{},
          StepRebalance{instance, "n21", "emptier"},
          Rebalance{true},
          RetireNode{"n22", "n21", std::chrono::hours(1)},
          KeepMasters{{3, std::chrono::minutes(10)}}};
}

inline std::vector<CommandBody> job_examples(InstanceId instance, WallTime at) {
  using std::chrono::hours;
  WorkloadSpec job;
  job.name = "nightly";
  job.command = {"/bin/one"};
  job.restart.when = RestartWhen::Never;
  job.job = JobSpec{"30 2 * * *", "Europe/Berlin", Overlap::Replace, hours(1), hours(2), 1};
  return {PutWorkload{job},
          KeepSchedule{"nightly", 1, at + hours(2), true, 2, at + hours(1), "late", at + hours(3)},
          KeepSchedule{"nightly", 1, at + hours(2), true},
          PlaceInstance{.workload = "nightly", .node = "n21", .reason = "run 2", .run = 2},
          AdvanceRun{"nightly", 2, {{"", instance, TaskEnd::Failed, "exit 1"}}},
          SteerJob{"nightly", JobOrder::Start},
          AdvanceRun{"nightly", 3, {}, "timeout"},
          SteerJob{"nightly", JobOrder::Suspend}};
}

}  // namespace muster::golden
