// Builds the list of a cluster's problems for `GET /v1/problems`. The web UI, `muster status`,
// `muster doctor` and `muster why` show that list.
//
// Pure. It reads the whole state, so it must not run on the control thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/alerting_config.h"
#include "alerting/problems/components.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

struct ProblemSubject {
  std::string_view kind =
      "cluster";  // "cluster", "node", "workload", "check", "receiver", "silence" or "alert".
  std::string name{};
  std::string note{};  // a human-readable text on how the subject is affected
};

struct ClusterProblem {
  std::string_view kind;  // "AREA-WHAT", such as "workload-crashing"; docs/openapi.yaml lists them
  ProblemSubject subject{};
  Severity severity = Severity::Warning;
  // These five fields are human-readable. Each is a phrase without a final full stop.
  std::string title{};
  std::string impact{};
  std::string cause{};
  std::string output{};  // may have several lines
  std::string remedy{};
  WallTime since{};         // zero if unknown
  InstanceId instance = 0;  // the instance that `output` is from; `node` is its node
  NodeName node{};
  std::vector<ProblemSubject> affected{};  // the subjects affected by the same cause
  std::vector<std::string> alerts{};       // the fingerprints of the alerts that report the problem
  bool is_outage = false;                  // the problem has taken a workload down
  bool disables_muster = false;            // the problem stops failover or notifications
  bool is_handled = false;                 // all its alerts are silenced or acknowledged

  [[nodiscard]] std::string id() const;  // stable while the problem lasts
};

struct Situation {
  struct Voter {
    NodeName name;
    bool is_alive = false;
    bool disk_failing = false;
    bool is_unheard = false;  // it does not answer the coordinator's Raft messages
    Address rpc{};            // where those messages go; empty if unknown
    Address gossiped_rpc{};   // where gossip sees it; empty if unknown
  };
  struct Firing {
    std::string id;
    const Alert* alert = nullptr;
    bool is_muted = false;
  };
  struct Isolation {  // Present while this agent has no coordinator.
    WallTime since{};
    bool is_quorum_lost = false;  // if false, only this agent may be cut off
    std::string why{};            // the agent's diagnosis; may be empty
  };

  const ClusterState& state;
  WallTime now{};
  std::string cluster{};
  NodeName self{};
  bool knows_only_itself = false;  // `state` has only this node and its instances
  std::optional<Isolation> isolation{};
  std::vector<Voter> voters{};
  std::vector<Firing> alerts{};
  // These may be null or empty.
  const CowMap<std::string, std::string>* waits = nullptr;  // failover::Plan::waits
  std::map<NodeName, std::string> unreachable{};            // by node: the reason
  std::vector<NodeName> unregistered{};  // alive in gossip for a while, but not in `state`
  const AlertingConfig* config = nullptr;
  WholeMatch whole_match{};
  CheckObservations check_observations{};
};

// Returns one problem for each cause. Outages come first, then problems that disable muster, then
// the rest by severity. Advice and notes come last.
[[nodiscard]] std::vector<ClusterProblem> find_problems(const Situation& situation);

}  // namespace muster::alerting
