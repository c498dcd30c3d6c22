// Lists the pairs of an operator command and a situation that the simulator must cover.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace muster::sim {

enum class Operation {
  Apply,
  Scale,
  Restart,
  Stop,
  Rollback,
  Unmanage,
  Acknowledge,
  ReleaseBrake,
  Rebalance,
  TransferLead,
  RemoveMaster,
  Recover,
  Restore,
  // The following commands target a node.
  Switch,
  Cordon,
  Drain,
  Label,
  RemoveNode,
  ReplaceNode,
  ForgetNode,
  StopAgent,
  RestartAgent,
};

enum class Situation {
  Failsafe,    // the members reach each other, but no master (docs/reference/leases.md)
  NoQuorum,    // two of three masters are off
  Paused,      // the holder's lease has expired
  Extended,    // the lease is extended, because the holder's agent restarts
  Switchover,  // a standby is chosen, and is not active yet
  Healing,     // a network partition has just ended
};

enum class Target { Cluster, Holder, Standby, Bystander };

struct OperationPair {
  Operation operation = Operation::Apply;
  Situation situation = Situation::Failsafe;
  Target target = Target::Cluster;
};

[[nodiscard]] std::string to_text(const OperationPair& pair);  // "apply while paused"
[[nodiscard]] const std::vector<OperationPair>& all_pairs();
// Returns the texts of all pairs that are not in `reached`.
[[nodiscard]] std::vector<std::string> missed_pairs(const std::set<std::string>& reached);

}  // namespace muster::sim
