// Decides which images and artifacts a node downloads before it needs them.
//
// Core. It follows the replicated state, and does a limited amount of work at a time.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {

using Prefetches = std::vector<Prefetch>;

// A node prefetches for a workload if it would get one of the workload's instances when that
// instance's node fails. It downloads the artifacts, and the image if the workload has `prefetch`,
// each once.
class Prefetcher {
 public:
  // The most nodes of one workload that are considered. The instances of further nodes would mostly
  // go to the same few nodes.
  static constexpr std::size_t kHoldersMax = 32;

  void follow(const ClusterState& state);
  // Processes workloads round-robin until it has made `choices` node choices. Returns the nodes for
  // which of() may have changed since the last call.
  [[nodiscard]] std::set<NodeName> advance(std::size_t choices);
  [[nodiscard]] bool has_more() const { return unseen_ != 0; }
  [[nodiscard]] Prefetches of(const NodeName& node) const;

 private:
  void set_successors(const std::string& workload, std::set<NodeName> successors);

  ClusterState state_;   // only the nodes, workloads and placements
  Occupancy occupancy_;  // follows state_ only while some workload prefetches
  std::map<std::string, std::set<NodeName>> successors_;  // for each workload that prefetches
  std::map<NodeName, std::set<std::string>> by_node_;
  std::set<NodeName> changed_;
  std::string next_;        // the round-robin position in successors_
  std::size_t unseen_ = 0;  // workloads not processed since the last change
};

// Returns the newest version of each named secret that exists.
[[nodiscard]] Pins newest_secrets(const ClusterState& state, const std::set<std::string>& names);

}  // namespace muster::failover
