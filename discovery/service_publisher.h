// Decides which service updates the coordinator sends to the agents, and when.
//
// Core; one per term. All agents get the same updates, so each update is computed only once.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/service.h"
#include "base/time.h"
#include "discovery/listing.h"

namespace muster::discovery {

class ServicePublisher {
 public:
  explicit ServicePublisher(const ClusterState& state);

  // Returns the changes since the last update, for all agents that have had their initial update.
  // The first change after a quiet period is returned at once, and later ones at most once per
  // kServiceUpdateInterval.
  [[nodiscard]] std::optional<ServiceUpdate> take_update(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const {
    return std::min(pending_ ? not_before_ : kNever, nodes_pending_ ? nodes_not_before_ : kNever);
  }
  // The same for the list of nodes. Pre: take_update() was called with the current state.
  [[nodiscard]] std::vector<NodeUpdate> take_node_updates(Instant now);

  // Returns the update that brings a newly registered agent to the published list. `digest` is that
  // of the agent's own list. After an election, thousands of agents register at once, nearly all
  // with the list from the start of the term. Those agents get only the changes.
  [[nodiscard]] ServiceUpdate initial_update(std::uint64_t digest) const;
  [[nodiscard]] std::vector<NodeUpdate> initial_node_updates(std::uint64_t digest) const;

  // Returns the nodes whose registrations have changed since the last call. They get the newest
  // lists ahead of the other nodes, because a client waits until its agent lists what it has
  // registered.
  [[nodiscard]] std::set<NodeName> take_registering() { return listing_.take_registering(); }
  [[nodiscard]] const Listing& newest() const { return listing_; }
  // The lists that all agents have after their initial update and the updates since.
  [[nodiscard]] const Services& published() const { return published_; }
  [[nodiscard]] const ListedNodes& nodes_published() const { return nodes_published_; }

 private:
  Listing listing_;
  Services first_;
  std::uint64_t first_digest_ = 0;
  Services published_;
  bool pending_ = false;
  Instant not_before_ = Instant::min();
  // The same for the list of nodes.
  ListedNodes first_nodes_;
  std::uint64_t first_nodes_digest_ = 0;
  ListedNodes nodes_published_;
  bool nodes_pending_ = false;
  Instant nodes_not_before_ = Instant::min();
};

}  // namespace muster::discovery
