// Chooses the nodes that run a check.
//
// Pure. The choice depends only on the nodes, and uses rendezvous hashing (Thaler and Ravishankar
// 1998). So a new coordinator chooses the same nodes, and the loss of a node moves only the checks
// of that node.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::health {

struct Checker {
  NodeName node;
  // the node is down or in maintenance; only for a check that runs on every node
  bool absent = false;
  bool operator==(const Checker&) const = default;
};

class CheckerChoice {
 public:
  // Updates the candidates from `state`. Returns true if the choice for a check may have changed.
  bool follow(const ClusterState& state);
  // The result is sorted by node name. Zones that have no chosen node yet are preferred.
  [[nodiscard]] std::vector<Checker> choose(const CheckSpec& spec) const;
  [[nodiscard]] std::size_t nodes() const { return candidates_.size(); }

 private:
  struct Candidate {
    std::uint64_t hash = 0;
    std::string zone;
    std::map<std::string, std::string> labels;
    bool programs = true;
    bool as_root = true;
    bool present = true;
    bool in_maintenance = false;
    bool operator==(const Candidate&) const = default;
  };
  [[nodiscard]] static bool suits(const NodeName& name, const Candidate& node,
                                  const CheckSpec& spec);

  CowMap<NodeName, NodeRecord> nodes_;  // the nodes at the last call of follow()
  std::map<NodeName, Candidate> candidates_;
};

}  // namespace muster::health
