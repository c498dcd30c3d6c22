// The commands about workloads, their rollouts and counts, jobs, and the labels of nodes. A part of
// base/model/command.h, under its rules.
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
  std::string comment{};  // these two: since kRolloutsSince
  bool retry = false;     // also if it has failed
  bool operator==(const PutWorkload&) const = default;
};
struct StopWorkload {
  static constexpr CommandKind kKind{.field = 14, .name = "stop-workload", .role = Role::Operator};
  std::string name;
  bool keep = false;  // its units go on running; since kChecksSince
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
// All of its documents are applied, or none. Their order does not matter. The answer has one line
// for each, and one for each object that was pruned.
struct ApplyManifest {
  static constexpr CommandKind kKind{
      .field = 102, .name = "apply-manifest", .role = Role::Operator, .since = kReleasesSince};
  std::vector<PutWorkload> workloads{};
  std::vector<RegisterService> services{};
  std::vector<PutCheck> checks{};
  std::vector<std::string> origins{};  // "FILE:LINE:COLUMN" of each, in this order; may be empty
  // Workloads and checks that have this label and are not among the above are deleted.
  std::optional<PruneLabel> prune{};
  bool operator==(const ApplyManifest&) const = default;

  [[nodiscard]] std::size_t size() const {
    return workloads.size() + services.size() + checks.size();
  }
  // `error` with the origin of a document in front of its text.
  [[nodiscard]] Error located(std::size_t document, Error error) const {
    if (document < origins.size()) error.text.insert(0, origins[document] + ": ");
    return error;
  }
};

// --- roll-outs. Those of the coordinator: Conflict unless that revision is the one under way ---

struct NoteHealthy {  // Proof::Healthy
  static constexpr CommandKind kKind{.field = 68, .name = "note-healthy", .since = kRolloutsSince};
  std::string workload;
  std::uint64_t revision = 0;
  InstanceId instance = 0;
  bool operator==(const NoteHealthy&) const = default;
};
enum class RollStep {
  Await,  // Roll::awaits
  Promote,
  Finish,
  Fail,      // then it is reverted or paused, as it says
  LackData,  // Pause::NoData
  PassOver   // Roll::refused_on
};
struct StepRollout {
  static constexpr CommandKind kKind{.field = 69, .name = "step-rollout", .since = kRolloutsSince};
  std::string workload;
  std::uint64_t revision = 0;
  RollStep step = RollStep::Promote;
  std::string why{};
  NodeName node{};  // with PassOver
  bool operator==(const StepRollout&) const = default;
};
enum class RollOrder { Pause, Resume, Promote, Revert };
struct SteerRollout {
  static constexpr CommandKind kKind{
      .field = 70, .name = "steer-rollout", .role = Role::Operator, .since = kRolloutsSince};
  std::string workload;
  RollOrder order = RollOrder::Pause;
  std::uint64_t revision = 0;  // with Revert; 0: the last that was healthy as a whole
  std::string comment{};
  bool operator==(const SteerRollout&) const = default;
};

struct ScaleWorkload {
  static constexpr CommandKind kKind{
      .field = 71, .name = "scale-workload", .role = Role::Operator, .since = kRolloutsSince};
  std::string workload;
  std::optional<std::uint32_t> copies{};  // nothing: as its autoscaler says
  bool operator==(const ScaleWorkload&) const = default;
};
struct Autoscale {  // Conflict unless it has `from` copies, and that is not pinned
  static constexpr CommandKind kKind{.field = 72, .name = "autoscale", .since = kRolloutsSince};
  std::string workload;
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  std::string why{};
  bool operator==(const Autoscale&) const = default;
};

// --- jobs ---

// Conflict unless the times that it begins or misses are later than JobRecord::last. They are
// worked out by the coordinator alone: masters may have different tzdata.
struct KeepSchedule {
  static constexpr CommandKind kKind{.field = 73, .name = "keep-schedule", .since = kRolloutsSince};
  std::string workload;
  std::uint64_t revision = 0;
  WallTime until{};          // the new JobRecord::last
  bool begins = false;       // a run begins for that time
  std::uint32_t missed = 0;  // so many times, up to `missed_at`, begin none
  WallTime missed_at{};
  std::string why{};  // they do not
  WallTime next{};
  bool operator==(const KeepSchedule&) const = default;
};
enum class TaskEnd {
  Succeeded,
  Failed,
  Lost,       // nobody knows how it ended: it is repeated, and uses no retry up
  Skipped,    // its node is none for this job
  Abandoned,  // its node is gone: it has failed for good
  Moved       // its node could not start it, or had to give it up; since kConditionsSince
};
struct TaskNews {
  NodeName node;            // RunTask::node
  InstanceId instance = 0;  // the attempt, which is stopped; 0: there was none
  TaskEnd end = TaskEnd::Succeeded;
  std::string why{};
  bool operator==(const TaskNews&) const = default;
};
struct AdvanceRun {  // it ends with its last task
  static constexpr CommandKind kKind{.field = 74, .name = "advance-run", .since = kRolloutsSince};
  std::string workload;
  std::uint64_t run = 0;
  std::vector<TaskNews> news{};
  std::string failure{};  // it fails now, for this
  bool missed = false;    // with `failure`: it never started; since kConditionsSince
  bool operator==(const AdvanceRun&) const = default;
};
enum class JobOrder { Start, Suspend, Resume };
struct SteerJob {
  static constexpr CommandKind kKind{
      .field = 75, .name = "steer-job", .role = Role::Operator, .since = kRolloutsSince};
  std::string workload;
  JobOrder order = JobOrder::Start;
  bool operator==(const SteerJob&) const = default;
};

// --- nodes ---

inline constexpr std::size_t kMarksMax = 64;  // labels that admins have set on a node, and taints

struct MarkNode {
  static constexpr CommandKind kKind{
      .field = 76, .name = "mark-node", .role = Role::Admin, .since = kRolloutsSince};
  NodeName node;
  std::map<std::string, std::string> labels{};  // as NodeMarks::labels
  std::vector<Taint> taints{};                  // each in the place of one with its key and effect
  std::vector<Toleration> untaints{};           // those that they cover go
  bool operator==(const MarkNode&) const = default;
};
struct RetireNode {  // drains it
  static constexpr CommandKind kKind{
      .field = 77, .name = "retire-node", .role = Role::Admin, .since = kRolloutsSince};
  NodeName node;
  NodeName successor{};  // gets its labels and taints too; empty: it is removed
  Duration deadline{0};  // as MaintainNode's
  bool operator==(const RetireNode&) const = default;
};
struct Rebalance {
  static constexpr CommandKind kKind{
      .field = 78, .name = "rebalance", .role = Role::Admin, .since = kRolloutsSince};
  bool stop = false;
  bool operator==(const Rebalance&) const = default;
};
struct StepRebalance {
  static constexpr CommandKind kKind{
      .field = 79, .name = "step-rebalance", .since = kRolloutsSince};
  InstanceId instance = 0;  // that moves next; 0: it is over
  NodeName to{};
  std::string why{};
  bool balanced = false;  // it ends because no move would help
  bool operator==(const StepRebalance&) const = default;
};
struct KeepMasters {
  static constexpr CommandKind kKind{
      .field = 80, .name = "keep-masters", .role = Role::Admin, .since = kRolloutsSince};
  MastersKept kept{};
  bool operator==(const KeepMasters&) const = default;
};

}  // namespace muster
