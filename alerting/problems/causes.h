// The present cause of a workload's or a check's trouble.
//
// Pure. The list of problems and the texts of alerts both come from here, so they agree. A text
// stays the same for as long as the cause does, because each change of an alert is a write.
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
  };
  Kind kind = Kind::None;
  std::string text{};
  std::string output{};         // the probe's answer, or the program's last lines
  InstanceId instance = 0;      // that explains it best; 0: none does
  NodeName node{};              // of that instance; with NodeLost: the node that has failed
  bool is_unreachable = false;  // that instance is, for a fault of its node
  std::string obstacle{};       // with NodeLost and Unplaceable: why no other instance runs yet
  WallTime since{};
  // Nothing is known to have failed: a rollout, a drain or a first start looks the same at first.
  bool may_be_planned = false;
  std::size_t ready = 0;
  std::size_t wanted = 0;
  bool is_down = false;  // it shall run, and serves nobody
};

// `waits`: failover::Plan::waits; may be null.
[[nodiscard]] WorkloadCause find_cause(const ClusterState& state, const WorkloadRecord& record,
                                       const CowMap<std::string, std::string>* waits, WallTime now);

// "n1, n2: status 503; n3: timeout". `node`: only that node's result; empty: all.
[[nodiscard]] std::string find_cause(const CheckRecord& record, const NodeName& node = {});

}  // namespace muster::alerting
