// The replicated records of a workload's revisions and rollout, and of a job's runs.
//
// Plain values, included by base/model/cluster_state.h. All exist since 0.9.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/model/config_set.h"
#include "base/model/workload.h"
#include "base/packed_list.h"
#include "base/time.h"

namespace muster {

enum class Pause {
  No,
  Asked,   // by an operator
  NoData,  // a gate has no data
  Failed
};

struct UsedIndex {
  std::uint32_t index = 0;
  auto operator<=>(const UsedIndex&) const = default;
};

// The progress of the rollout of a workload's newest revision.
struct WorkloadRollout {
  // None if there were no instances to replace. Otherwise Canary, All or Done.
  Stage stage = Stage::None;
  Pause pause = Pause::No;
  // While the rollout is open: the last revision that was fully healthy; 0: none. Missing instances
  // are placed with that revision while the new one is held back (see free()).
  std::uint64_t stable = 0;
  std::uint64_t rollback_to = 0;  // in a rollback, the revision that is restored; otherwise 0
  WallTime progress_at{};         // the progress deadline counts from this time
  // A node that could not start the revision, and is skipped. A second such node fails the rollout.
  NodeName refused_on{};
  std::string why{};  // the reason for the pause or the rollback
  std::string by{};
  std::string comment{};
  bool awaits_promotion = false;  // the canaries were healthy, and an operator must promote
  // For `data: local`: the instance indexes whose data a revision after `stable` may have changed,
  // ascending. Since 0.13.
  std::vector<UsedIndex> has_run_as{};

  [[nodiscard]] bool open() const { return stage == Stage::Canary || stage == Stage::All; }
  // Whether the new revision may have all instances: no canary stage or pause holds it back.
  [[nodiscard]] bool free() const { return !open() || (stage == Stage::All && pause == Pause::No); }
  bool operator==(const WorkloadRollout&) const = default;
};

// The state that users and Prometheus see. The metric muster_rollout_state is the enumerator's
// number.
enum class RolloutState { Done, Rolling, AwaitsPromotion, Paused, Reverting, Reverted, Failed };
[[nodiscard]] RolloutState state_of(const WorkloadRollout& roll);
[[nodiscard]] std::string_view to_text(RolloutState state);  // "done", "awaits-promotion", ...

// Whether an instance has proven healthy during an open rollout.
enum class RolloutHealth {
  None,
  Healthy,  // the instance has been ready for UpdateSpec::min_ready, and still is
  Lapsed    // the instance was healthy earlier; becoming healthy again does not count as progress
};

enum class RevisionOutcome {
  Done,        // the revision became fully healthy
  Superseded,  // a newer revision was applied before this one was fully healthy
  Reverted
};
[[nodiscard]] std::string_view to_text(
    RevisionOutcome outcome);  // "done", "superseded", "reverted"

struct Revision {  // a past revision
  std::uint64_t number = 0;
  WorkloadSpec spec;
  Pins pins{};
  WallTime at{};
  std::string by{};
  std::string comment{};
  RevisionOutcome outcome = RevisionOutcome::Done;
  std::string failure{};  // empty if the revision has not failed
  bool operator==(const Revision&) const = default;
};
void pack(const Revision& revision, Packer& out);  // both in base/wire/packed_values.cpp
void unpack(Unpacker& in, Revision& revision);

// Per workload, including the newest, as in a Kubernetes Deployment.
inline constexpr std::size_t kRevisionsKept = 10;
struct Revisions {
  PackedList<Revision> past;  // oldest first
  [[nodiscard]] std::optional<Revision> find(std::uint64_t number) const;
  bool operator==(const Revisions&) const = default;
};

// The number of instances, if it overrides the number in the spec.
struct ReplicaCount {
  std::uint32_t replicas = 0;
  bool pinned = false;  // set by an operator, so no autoscaler changes it
  bool operator==(const ReplicaCount&) const = default;
};

// A task that a run has yet to complete. A run has one task for any node, or one task for each
// node.
struct RunTask {
  NodeName node{};  // empty: any node
  std::uint32_t failures = 0;
  WallTime not_before{};
  std::vector<NodeName> failed_on{};  // for a task on any node: the last kFailedOnMax nodes
  std::uint32_t losses = 0;           // attempts that ended with TaskEnd::Lost; since 0.10
  bool operator==(const RunTask&) const = default;
};

inline constexpr std::size_t kFailedOnMax = 8;
// JobRun::why and InstanceStatus::why for work that is not run after a restore.
inline constexpr const char* kOutcomeLostInRestore =
    "the cluster was restored, and it is not known whether this has run; it is not run again";

enum class RunState { Running, Succeeded, Failed, Replaced, Missed };
[[nodiscard]] std::string_view to_text(RunState state);  // "running", "succeeded", ...

struct JobRun {
  std::uint64_t number = 0;
  WallTime scheduled{};  // for a manual run: when it was started
  RunState state = RunState::Running;
  WallTime began{};
  WallTime ended{};
  std::string by{};              // who started the run
  std::vector<RunTask> tasks{};  // sorted by node; empty once the run has ended
  std::uint32_t succeeded = 0;   // tasks that succeeded
  std::uint32_t failed = 0;      // tasks that failed permanently
  std::uint32_t attempts = 0;    // attempts that have ended
  InstanceId instance = 0;       // the last attempt that ended
  std::uint32_t missed = 0;  // with RunState::Missed: consecutive missed times, up to `scheduled`
  std::string why{};         // human-readable: the last failure, or why the run was missed
  bool placed = false;       // the run has had an attempt; since 0.10
  [[nodiscard]] std::string failure_text() const;  // for JobRecord::failing_run()
  bool operator==(const JobRun&) const = default;
};
// The history limits of a Kubernetes CronJob. Replaced and missed runs have the same limit as
// failed runs.
inline constexpr std::size_t kGoodRunsKept = 3;
inline constexpr std::size_t kBadRunsKept = 1;
inline constexpr std::size_t kRunningMax = 100;      // per job, with Overlap::Allow
inline constexpr std::chrono::minutes kRetryMax{6};  // longest wait between two attempts

struct JobRecord {
  bool suspended = false;
  WallTime last{};  // every scheduled time up to this one has started a run or was missed
  WallTime next{};  // the next scheduled time, as computed by a coordinator; 0: not computed yet
  std::uint64_t next_run = 1;
  std::vector<JobRun> runs{};  // oldest first
  WallTime last_success{};

  [[nodiscard]] const JobRun* find(std::uint64_t number) const;  // null if the run is not stored
  [[nodiscard]] std::size_t running() const;
  // Whether a later run waits for `run`, because the two must not overlap.
  [[nodiscard]] bool is_followed(const JobRun& run, const JobSpec& spec) const;
  // The run that most recently succeeded or failed, or null if there is none.
  [[nodiscard]] const JobRun* last_ended() const;
  // The last run that ended, if it failed. Else a run that goes on after three failed attempts.
  [[nodiscard]] const JobRun* failing_run() const;
  bool operator==(const JobRecord&) const = default;
};

}  // namespace muster
