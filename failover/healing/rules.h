// When is an instance late, and how often may second instances be tried?
//
// Pure functions. docs/reference/failover.md explains the figures.
#pragma once

#include <cstdint>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"

namespace muster::failover {

// The healing rule applies to its instances at all.
[[nodiscard]] bool may_heal(const WorkloadSpec& spec);

// What is known of the starts of one revision.
struct StartHistory {
  bool proven = false;  // it has been ready somewhere
  Duration took{};      // the longest recent start of the workload
};
// `placed`: all instances of the workload.
[[nodiscard]] StartHistory history_of(const WorkloadRecord& record, const Placements& placed,
                                      std::uint64_t revision, WallTime now);

// For how long `copy`, which runs `spec`, may be unready.
[[nodiscard]] Duration bound_of(const WorkloadSpec& spec, const Placement& copy,
                                const StartHistory& history);
[[nodiscard]] inline WallTime unready_since(const Placement& copy) {
  return copy.unready_since == WallTime{} ? copy.placed_at : copy.unready_since;
}
// After so many have `failed`. Its node may need much longer for a first start, and the next second
// instance would not be placed sooner.
[[nodiscard]] Duration least_bound_of_second(std::uint32_t failed);
// It has crashed, or could not be started, and has never been ready.
[[nodiscard]] bool has_failed_at_once(const Placement& copy);
// An instance that has been ready may take so long to show that it is ready again.
[[nodiscard]] Duration recovery_time_of(const WorkloadSpec& spec);

// The second instances that count against a further one.
struct TryCount {
  std::uint32_t open = 0;
  std::uint32_t failed = 0;
  std::uint32_t won = 0;
  WallTime last{};  // when the newest was placed
  void add(const SecondTry& one);
};
// When the next one may be placed: by those of the same workload, and by those of all workloads.
[[nodiscard]] WallTime next_try_of_workload(const TryCount& tries);
[[nodiscard]] WallTime next_try_of_cluster(const TryCount& tries);

}  // namespace muster::failover
