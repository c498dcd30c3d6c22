// The size limits of a cluster, which bound what the masters accept.
//
// Plain values. failover/state/limits.h enforces them when a command is applied, and the planner
// when it places an instance. The snapshot decoder enforces none of them, so every stored state can
// be loaded. docs/reference/limits.md lists them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace muster {

inline constexpr std::size_t kClusterNodesMax = 20'000;
inline constexpr std::size_t kClusterWorkloadsMax = 100'000;
inline constexpr std::uint64_t kClusterReplicasMax = 1'000'000;  // all workloads together
// Twice the replicas, because lost and stopping instances stay on record beside their replacements.
inline constexpr std::size_t kPlacementRecordsMax = 2 * kClusterReplicasMax;

// The specs of all workloads together. Each workload counts with its largest stored revision.
inline constexpr std::uint64_t kSpecBytesMax = std::uint64_t{128} << 20;
// The file names in all stored versions of all config sets.
inline constexpr std::uint64_t kFileListBytesMax = std::uint64_t{64} << 20;
// The list of services and endpoints, which every agent gets in one frame.
inline constexpr std::uint64_t kServiceListBytesMax = std::uint64_t{48} << 20;
// The size of the decision log, beyond which the oldest decisions are dropped.
inline constexpr std::uint32_t kDefaultDecisionLogSize = 16 << 20;
inline constexpr std::uint32_t kDecisionLogSizeMin = 1 << 20;
inline constexpr std::uint32_t kDecisionLogSizeMax = 64 << 20;
// Beyond this number, the oldest freed service IP is reused even if the range has unused addresses.
inline constexpr std::size_t kFreedServiceIpsMax = 65'536;

inline constexpr std::size_t kNodeInstancesMax = 10'000;
// The size of a node's assignments: as sent, with each spec once, and expanded, with a spec for
// each instance.
inline constexpr std::uint64_t kAssignmentBytesMax = std::uint64_t{32} << 20;
inline constexpr std::uint64_t kExpandedAssignmentBytesMax = std::uint64_t{256} << 20;

// The size of an encoded state. The limits above keep a state well below it.
inline constexpr std::uint64_t kStateBytesMax = (std::uint64_t{4} << 30) - (1 << 20);

}  // namespace muster
