// Defines when an instance is late (unready for too long), and how often second instances may be
// tried (healer.h).
//
// Pure functions. docs/reference/failover.md explains the figures.
#pragma once

#include <cstdint>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"

namespace muster::failover {

// Whether the workload's instances can get second instances at all.
[[nodiscard]] bool may_heal(const WorkloadSpec& spec);
// Whether an unready instance may be stopped once its second instance serves.
[[nodiscard]] bool may_be_replaced(const WorkloadRecord& record, const Placement& placement);

// What is known about the starts of one revision.
struct StartHistory {
  bool proven = false;  // the revision has been ready somewhere
  Duration took{};      // the longest recent start of the workload
};
// `placed` has all instances of the workload.
[[nodiscard]] StartHistory history_of(const WorkloadRecord& record, const Placements& placed,
                                      std::uint64_t revision, WallTime now);

// Returns how long `placement`, which runs `spec`, may be unready.
[[nodiscard]] Duration bound_of(const WorkloadSpec& spec, const Placement& placement,
                                const StartHistory& history);
[[nodiscard]] inline WallTime unready_since(const Placement& placement) {
  return placement.unready_since == WallTime{} ? placement.placed_at : placement.unready_since;
}
// Returns the minimum time that a second instance gets after `failed` tries have failed. Its node
// may need much longer for a first start, and the next second instance would not be placed sooner.
[[nodiscard]] Duration least_bound_of_second(std::uint32_t failed);
// Whether the instance has crashed or could not be started, and has never been ready.
[[nodiscard]] bool has_failed_at_once(const Placement& placement);
// Returns how long an instance that has been ready may need to show that it is ready again.
[[nodiscard]] Duration recovery_time_of(const WorkloadSpec& spec);

// Counts the earlier second instances that may delay the next one.
struct TryCount {
  std::uint32_t open = 0;
  std::uint32_t failed = 0;
  std::uint32_t won = 0;
  WallTime last{};  // when the newest second instance was placed
  void add(SecondTry::Outcome outcome, WallTime at);
};
// These two return when the next second instance may be placed: the first by the tries of the same
// workload, the second by the tries of all workloads.
[[nodiscard]] WallTime next_try_of_workload(const TryCount& tries);
[[nodiscard]] WallTime next_try_of_cluster(const TryCount& tries);

}  // namespace muster::failover
