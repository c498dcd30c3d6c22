// Finds the current cause of a workload's or a check's problem.
//
// Pure. The problem list and the alert texts both use these functions, so they agree. A text stays
// the same while its cause does, because each change of an alert is a replicated write.
#pragma once

#include <cstddef>
#include <string>

#include "base/model/cluster_state.h"

namespace muster::alerting {

inline constexpr const char* kNodeSilentText =
    "the other nodes get no answer: the machine or its agent is down, or cut off from the network";

struct WorkloadCause {
  enum class Kind {
    None,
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
  };
  Kind kind = Kind::None;
  std::string text{};
  std::string output{};         // the probe's response, or the last lines of the program's output
  InstanceId instance = 0;      // the instance that best explains the problem, or 0
  NodeName node{};              // that instance's node; with NodeLost, the failed node
  bool is_unreachable = false;  // that instance is unreachable because of a fault of its node
  std::string remedy{};    // if that instance is left alone, or the workload waits for its data
  std::string obstacle{};  // with NodeLost and Unplaceable: why no replacement runs yet
  WallTime since{};
  // No failure is known. A rollout, a drain or a first start initially looks the same as a failure.
  bool may_be_planned = false;
  std::size_t ready = 0;
  std::size_t wanted = 0;
  bool is_down = false;  // see muster::is_down()
};

// `waits` is failover::Plan::waits, and may be null.
[[nodiscard]] WorkloadCause find_cause(const ClusterState& state, const WorkloadRecord& record,
                                       const CowMap<std::string, std::string>* waits, WallTime now);

// Returns a text such as "n1, n2: status 503; n3: timeout". If `node` is not empty, only that
// node's result is used.
[[nodiscard]] std::string find_cause(const CheckRecord& record, const NodeName& node = {});

}  // namespace muster::alerting
