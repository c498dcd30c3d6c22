// The health of a node, a workload or a check: its state, the cause, and what explains it.
//
// Pure. The list of problems, the status page and the alerts read it here, so they agree. A text
// stays the same while its cause does, because each change of an alert is a replicated write.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/model/cluster_state.h"

namespace muster {

inline constexpr std::chrono::seconds kDownFor{30};  // until WorkloadDown fires
// The restarts that make a crash loop, and the time of readiness that ends it.
inline constexpr std::uint32_t kLoopRestartsMin = 3;
inline constexpr std::chrono::seconds kLoopSettledAfter{60};

inline constexpr const char* kNodeSilentText =
    "the other nodes get no answer: the machine or its agent is down, or cut off from the network";

enum class HealthState { Up, Degraded, Down, Unknown };

enum class HealthCause {
  None,
  // of nodes
  NodeFailed,
  NodeLeft,
  Disconnected,
  Unhealthy,
  // of workloads
  RolloutFailed,
  JobFailed,
  CannotStart,
  GivenUp,
  Crashing,
  NodeLost,
  Unplaceable,
  NoActive,
  NotReady,
  FailsClients,  // although its instances are ready
  // of checks; their latest result
  CheckFails,
  CheckWarns,
  NoResult,
};

struct HealthSubject {
  std::string_view kind;  // "node" or "workload"
  std::string name{};
};

struct SubjectHealth {
  HealthState state = HealthState::Up;
  HealthCause cause = HealthCause::None;
  WallTime since{};
  bool planned = false;                   // maintenance, a reboot or planned downtime
  std::optional<HealthSubject> parent{};  // the subject whose fault explains this one
};

struct WorkloadHealth : SubjectHealth {
  std::string text{};
  std::string output{};     // the probe's response, or the last lines of the program's output
  InstanceId instance = 0;  // the instance that best explains the problem, or 0
  NodeName node{};          // that instance's node; with NodeLost, the failed node
  std::string remedy{};     // if that instance is left alone, or the workload waits for its data
  std::string obstacle{};   // with NodeLost and Unplaceable: why no replacement runs yet
  // No failure is known, and a rollout, a first start or nodes in maintenance explain what it
  // lacks.
  bool is_expected = false;
  std::size_t ready = 0;
  std::size_t wanted = 0;

  [[nodiscard]] bool is_down() const { return state == HealthState::Down; }
};

[[nodiscard]] SubjectHealth health_of(const NodeRecord& node, WallTime now);
[[nodiscard]] SubjectHealth health_of(const ClusterState& state, const CheckRecord& record,
                                      WallTime now);
// `waits` is failover::Plan::waits, and may be null.
[[nodiscard]] WorkloadHealth health_of(const ClusterState& state, const WorkloadRecord& record,
                                       const CowMap<std::string, std::string>* waits, WallTime now);

// Returns a text such as "n1, n2: status 503; n3: timeout". If `node` is not empty, only that
// node's result is used.
[[nodiscard]] std::string cause_text(const CheckRecord& record, const NodeName& node = {});

// Whether the node had failed when the mass-failure brake engaged, or has since.
[[nodiscard]] bool is_behind_brake(const ClusterState& state, const NodeRecord& node);
// Whether the check is registered and its service or node is in Consul's maintenance mode.
[[nodiscard]] bool is_in_maintenance(const ClusterState& state, const CheckSpec& spec);
// Counts the nodes that are cordoned, draining or leaving, or were shut down recently.
[[nodiscard]] std::size_t nodes_in_maintenance(const ClusterState& state, WallTime now);
// Whether `maintained` such nodes explain the instances that the workload lacks.
[[nodiscard]] bool is_short_by_plan(const ClusterState& state, const WorkloadRecord& record,
                                    std::size_t maintained);

}  // namespace muster
