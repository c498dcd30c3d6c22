// What do the masters keep of a workload's changes, and of a job's runs?
//
// Plain values, a part of base/model/cluster_state.h; all since kRolloutsSince.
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
  NoData,  // a gate has none
  Failed
};

// How far the newest revision of a workload has come.
struct Roll {
  // None: there were no copies to replace. Else Canary, All or Done.
  Stage stage = Stage::None;
  Pause pause = Pause::No;
  // While it is open: the last revision that was healthy as a whole; 0: none. What is missing
  // while the new one may not have more copies is placed as that.
  std::uint64_t stable = 0;
  std::uint64_t like = 0;  // it is a revert: the revision that it repeats
  WallTime progress_at{};  // the deadline counts from here
  NodeName refused_on{};   // the node that is passed over; a second one fails it
  std::string why{};       // it is paused, or a revert
  std::string by{};
  std::string comment{};
  bool awaits = false;  // its canaries were healthy, and an operator is to promote it

  [[nodiscard]] bool open() const { return stage == Stage::Canary || stage == Stage::All; }
  // Nothing holds the new revision back.
  [[nodiscard]] bool free() const { return !open() || (stage == Stage::All && pause == Pause::No); }
  bool operator==(const Roll&) const = default;
};

// As people and Prometheus are told it: muster_rollout_state is the number.
enum class RollState { Done, Rolling, AwaitsPromotion, Paused, Reverting, Reverted, Failed };
[[nodiscard]] RollState state_of(const Roll& roll);
[[nodiscard]] std::string_view to_text(RollState state);  // "done", "awaits-promotion", ...

// What a copy of an open Roll has shown.
enum class Proof {
  None,
  Healthy,  // it has been ready for UpdateSpec::min_ready, and still is
  Lapsed    // it was: to be so again is no progress
};

enum class Fate {
  Done,        // it was healthy as a whole
  Superseded,  // another came before it was
  Reverted
};
[[nodiscard]] std::string_view to_text(Fate fate);  // "done", "superseded", "reverted"

struct Revision {  // one before the newest
  std::uint64_t number = 0;
  WorkloadSpec spec;
  Pins pins{};
  WallTime at{};
  std::string by{};
  std::string comment{};
  Fate fate = Fate::Done;
  std::string failure{};  // empty: it has not failed
  bool operator==(const Revision&) const = default;
};
void pack(const Revision& revision, Packer& out);  // both in base/wire/packed_values.cpp
void unpack(Unpacker& in, Revision& revision);

inline constexpr std::size_t kRevisionsKept = 10;  // with the newest, as a Deployment's
struct Revisions {
  PackedList<Revision> past;  // oldest first
  [[nodiscard]] std::optional<Revision> find(std::uint64_t number) const;
  bool operator==(const Revisions&) const = default;
};

// The number of copies, where that is not the spec's.
struct Count {
  std::uint32_t copies = 0;
  bool pinned = false;  // by an operator: no autoscaler changes it
  bool operator==(const Count&) const = default;
};

// What a run has still to do: once anywhere, or once on each node.
struct RunTask {
  NodeName node{};  // empty: any
  std::uint32_t failures = 0;
  WallTime not_before{};
  std::vector<NodeName> failed_on{};  // of one for any node: the last kFailedOnMax
  std::uint32_t losses = 0;           // TaskEnd::Lost; since kConditionsSince
  bool operator==(const RunTask&) const = default;
};

inline constexpr std::size_t kFailedOnMax = 8;
// JobRun::why, and InstanceStatus::why, of what is not run after a restore.
inline constexpr const char* kOutcomeLostInRestore =
    "the cluster was restored, and it is not known whether this has run; it is not run again";

enum class RunState { Running, Succeeded, Failed, Replaced, Missed };
[[nodiscard]] std::string_view to_text(RunState state);  // "running", "succeeded", ...

struct JobRun {
  std::uint64_t number = 0;
  WallTime scheduled{};  // of one that was started by hand: when
  RunState state = RunState::Running;
  WallTime began{};
  WallTime ended{};
  std::string by{};              // who has started it
  std::vector<RunTask> tasks{};  // by node; empty once it has ended
  std::uint32_t succeeded = 0;   // tasks
  std::uint32_t failed = 0;      // likewise, for good
  std::uint32_t attempts = 0;    // that have ended
  InstanceId instance = 0;       // the last of those
  std::uint32_t missed = 0;      // with Missed: so many times in a row, up to `scheduled`
  std::string why{};             // for people: the last failure, or why it was missed
  bool placed = false;           // it has had an attempt; since kConditionsSince
  bool operator==(const JobRun&) const = default;
};
// As a CronJob's; and of those that were replaced or missed as many as of those that failed.
inline constexpr std::size_t kGoodRunsKept = 3;
inline constexpr std::size_t kBadRunsKept = 1;
inline constexpr std::size_t kRunningMax = 100;      // of one job with Overlap::Allow
inline constexpr std::chrono::minutes kRetryMax{6};  // between two attempts

struct JobRecord {
  bool suspended = false;
  WallTime last{};  // every scheduled time up to this has begun a run, or was missed
  WallTime next{};  // the first after that, as a coordinator has worked it out; 0: none has yet
  std::uint64_t next_run = 1;
  std::vector<JobRun> runs{};  // oldest first
  WallTime last_success{};

  [[nodiscard]] const JobRun* find(std::uint64_t number) const;  // null: it is not kept
  [[nodiscard]] std::size_t running() const;
  // Of those that have succeeded or failed, the one that did so last; null: none.
  [[nodiscard]] const JobRun* last_ended() const;
  bool operator==(const JobRecord&) const = default;
};

}  // namespace muster
