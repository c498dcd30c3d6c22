// What is wrong with a cluster, as one list: for `GET /v1/problems`, and so for the web UI,
// `muster status`, `muster doctor` and `muster why`.
//
// Pure. It reads the whole state, so it must not run on the control thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/document.h"
#include "alerting/problems/components.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

struct ProblemSubject {
  std::string_view kind =
      "cluster";  // or "node", "workload", "check", "receiver", "silence", "alert"
  std::string name{};
  std::string note{};  // how it is affected, for people
};

struct ClusterProblem {
  std::string_view kind;  // "AREA-WHAT", such as "workload-crashing"; docs/openapi.yaml lists them
  ProblemSubject subject{};
  Severity severity = Severity::Warning;
  // These five are for people. Each is a phrase without a final full stop.
  std::string title{};
  std::string impact{};
  std::string cause{};
  std::string output{};  // lines
  std::string remedy{};
  WallTime since{};         // 0: not known
  InstanceId instance = 0;  // that `output` is from, and its node
  NodeName node{};
  std::vector<ProblemSubject> affected{};  // by the same cause
  std::vector<std::string> alerts{};       // the fingerprints of those that report it
  bool is_outage = false;                  // some workload serves nobody because of it
  bool disables_muster = false;            // no failover, or no notifications
  bool is_handled = false;                 // all its alerts are silenced or acknowledged

  [[nodiscard]] std::string id() const;  // the same for as long as it lasts
};

struct Situation {
  struct Voter {
    NodeName name;
    bool is_alive = false;
    bool disk_failing = false;
  };
  struct Firing {
    std::string id;
    const Alert* alert = nullptr;
    bool is_muted = false;
  };
  struct Isolation {  // this agent has no coordinator
    WallTime since{};
    bool is_quorum_lost = false;  // else only this agent may be cut off
    std::string why{};            // what it has found out; may be empty
  };

  const ClusterState& state;
  WallTime now{};
  std::string cluster{};
  NodeName self{};
  bool knows_only_itself = false;  // `state` has only this node, and what runs on it
  std::optional<Isolation> isolation{};
  std::vector<Voter> voters{};
  std::vector<Firing> alerts{};
  // These may be null or empty.
  const CowMap<std::string, std::string>* waits = nullptr;  // failover::Plan::waits
  std::map<NodeName, std::string> unreachable{};            // and why
  std::vector<NodeName> unregistered{};  // alive in gossip for a while, but not in `state`
  const Document* document = nullptr;
  WholeMatch whole_match{};
};

// One for each cause. Outages come first, then what disables muster, then the rest by severity.
// Advice and notes come last.
[[nodiscard]] std::vector<ClusterProblem> find_problems(const Situation& situation);

}  // namespace muster::alerting
