// The commands for workloads, rollouts, scaling, jobs and node labels. Included by
// base/model/command.h, whose rules apply.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/model/check_commands.h"
#include "base/model/command_kind.h"

namespace muster {

struct PutWorkload {
  static constexpr CommandKind kKind{.field = 13, .name = "put-workload", .role = Role::Operator};
  WorkloadSpec spec;
  std::string comment{};  // this and `retry` exist since 0.9
  bool retry = false;     // apply the spec even if it has failed before
  bool operator==(const PutWorkload&) const = default;
};
struct StopWorkload {
  static constexpr CommandKind kKind{.field = 14, .name = "stop-workload", .role = Role::Operator};
  std::string name;
  bool keep = false;  // leave the workload's units running; since 0.10
  bool operator==(const StopWorkload&) const = default;
};

inline constexpr std::size_t kManifestDocumentsMax = 1000;  // workloads and checks together
inline constexpr std::size_t kPrunedAtOnceMax = 10'000;

struct PruneLabel {
  std::string name;
  std::string value;
  bool operator==(const PruneLabel&) const = default;

  [[nodiscard]] bool is_among(const std::map<std::string, std::string>& labels) const {
    const auto found = labels.find(name);
    return found != labels.end() && found->second == value;
  }
};
// Applies all documents of a manifest, or none. Their order does not matter. The answer has one
// line for each document, and one for each pruned object.
struct ApplyManifest {
  static constexpr CommandKind kKind{
      .field = 102, .name = "apply-manifest", .role = Role::Operator};
  std::vector<PutWorkload> workloads{};
  std::vector<RegisterService> services{};
  std::vector<PutCheck> checks{};
  // "FILE:LINE:COLUMN" of each document, in the order of the lists above; may be empty.
  std::vector<std::string> origins{};
  // Workloads and checks that have this label and are not in the lists above are deleted.
  std::optional<PruneLabel> prune{};
  // The coordinator answers with agent::dry_run(), and proposes nothing. Since 0.12.
  bool dry_run = false;
  bool operator==(const ApplyManifest&) const = default;

  [[nodiscard]] std::size_t size() const {
    return workloads.size() + services.size() + checks.size();
  }
  // Returns `error` with the document's origin prepended to its text.
  [[nodiscard]] Error located(std::size_t document, Error error) const {
    if (document < origins.size()) error.text.insert(0, origins[document] + ": ");
    return error;
  }
};

// --- rollouts ---
//
// The commands that the coordinator proposes fail with Conflict unless their `revision` is being
// rolled out.

struct NoteHealthy {  // sets RolloutHealth::Healthy
  static constexpr CommandKind kKind{.field = 68, .name = "note-healthy"};
  std::string workload;
  std::uint64_t revision = 0;
  InstanceId instance = 0;
  bool operator==(const NoteHealthy&) const = default;
};
enum class RolloutStep {
  Await,  // sets WorkloadRollout::awaits_promotion
  Promote,
  Finish,
  Fail,      // rolls back or pauses, as UpdateSpec::on_failure specifies
  LackData,  // sets Pause::NoData
  PassOver,  // sets WorkloadRollout::refused_on
  Extend,    // restarts the deadline during a planned wait; since 0.12
  Halt       // like Fail, but never rolls back; since 0.13
};
struct StepRollout {
  static constexpr CommandKind kKind{.field = 69, .name = "step-rollout"};
  std::string workload;
  std::uint64_t revision = 0;
  RolloutStep step = RolloutStep::Promote;
  std::string why{};
  NodeName node{};  // only with PassOver
  bool operator==(const StepRollout&) const = default;
};
enum class RolloutOrder { Pause, Resume, Promote, Revert };
struct SteerRollout {
  static constexpr CommandKind kKind{.field = 70, .name = "steer-rollout", .role = Role::Operator};
  std::string workload;
  RolloutOrder order = RolloutOrder::Pause;
  std::uint64_t revision = 0;  // the target of Revert; 0: the last fully healthy revision
  std::string comment{};
  bool operator==(const SteerRollout&) const = default;
};

struct ScaleWorkload {
  static constexpr CommandKind kKind{.field = 71, .name = "scale-workload", .role = Role::Operator};
  std::string workload;
  std::optional<std::uint32_t> replicas{};  // nullopt: the autoscaler decides
  bool operator==(const ScaleWorkload&) const = default;
};
struct Autoscale {  // Conflict unless the workload has `from` instances and the count is not pinned
  static constexpr CommandKind kKind{.field = 72, .name = "autoscale"};
  std::string workload;
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  std::string why{};
  bool operator==(const Autoscale&) const = default;
};

// --- jobs ---

// Starts or skips the scheduled runs of a job. Fails with Conflict unless their times are later
// than JobRecord::last. Only the coordinator computes the times, because masters may have different
// tzdata.
struct KeepSchedule {
  static constexpr CommandKind kKind{.field = 73, .name = "keep-schedule"};
  std::string workload;
  std::uint64_t revision = 0;
  WallTime until{};          // the new JobRecord::last
  bool begins = false;       // a run starts for the time `until`
  std::uint32_t missed = 0;  // number of scheduled times, up to `missed_at`, that start no run
  WallTime missed_at{};
  std::string why{};  // why those runs were missed
  WallTime next{};
  bool operator==(const KeepSchedule&) const = default;
};
enum class TaskEnd {
  Succeeded,
  Failed,
  Lost,     // its node is out of reach. Before 0.13, the task is repeated without using up a retry
  Skipped,  // the task's node is not eligible for this job
  Abandoned,  // the task's node is gone, so the task has failed permanently
  Moved       // the attempt never began, and uses up no retry; since 0.10
};
struct TaskResult {
  NodeName node;            // identifies the task by RunTask::node
  InstanceId instance = 0;  // the attempt, which this command stops; 0: there was none
  TaskEnd end = TaskEnd::Succeeded;
  std::string why{};
  bool operator==(const TaskResult&) const = default;
};
struct AdvanceRun {  // records task results; the run ends with its last task
  static constexpr CommandKind kKind{.field = 74, .name = "advance-run"};
  std::string workload;
  std::uint64_t run = 0;
  std::vector<TaskResult> results{};
  std::string failure{};  // if set, the run fails now for this reason
  bool missed = false;    // with `failure`: the run never started; since 0.10
  bool operator==(const AdvanceRun&) const = default;
};
enum class JobOrder { Start, Suspend, Resume };
struct SteerJob {
  static constexpr CommandKind kKind{.field = 75, .name = "steer-job", .role = Role::Operator};
  std::string workload;
  JobOrder order = JobOrder::Start;
  bool operator==(const SteerJob&) const = default;
};

// --- nodes ---

inline constexpr std::size_t kMarksMax = 64;  // per node, for admin-set labels and for taints

struct MarkNode {
  static constexpr CommandKind kKind{.field = 76, .name = "mark-node", .role = Role::Admin};
  NodeName node;
  std::map<std::string, std::string> labels{};  // see NodeMarks::labels
  std::vector<Taint> taints{};         // each replaces the taint with the same key and effect
  std::vector<Toleration> untaints{};  // the taints that these cover are removed
  bool operator==(const MarkNode&) const = default;
};
struct RetireNode {  // drains the node
  static constexpr CommandKind kKind{.field = 77, .name = "retire-node", .role = Role::Admin};
  NodeName node;
  NodeName successor{};  // also gets the node's labels and taints; empty: the node is removed
  Duration deadline{0};  // as in MaintainNode
  bool operator==(const RetireNode&) const = default;
};
struct Rebalance {
  static constexpr CommandKind kKind{.field = 78, .name = "rebalance", .role = Role::Admin};
  bool stop = false;
  bool operator==(const Rebalance&) const = default;
};
struct StepRebalance {
  static constexpr CommandKind kKind{.field = 79, .name = "step-rebalance"};
  InstanceId instance = 0;  // the instance that moves next; 0: the rebalance ends
  NodeName to{};
  std::string why{};
  bool balanced = false;  // the rebalance ends because no move would help
  bool operator==(const StepRebalance&) const = default;
};
struct KeepMasters {
  static constexpr CommandKind kKind{.field = 80, .name = "keep-masters", .role = Role::Admin};
  MastersKept kept{};
  bool operator==(const KeepMasters&) const = default;
};

}  // namespace muster
