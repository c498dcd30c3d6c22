// What does the coordinator tell agents of services, and when?
//
// Core; one for each term. All agents are told the same, so a change is worked out once.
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

  // For all who were greeted: what has changed since they were last told; at once after a calm, and
  // then every kServiceNewsEvery at most.
  [[nodiscard]] std::optional<ServiceUpdate> take_news(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const {
    return std::min(untold_ ? not_before_ : kNever, nodes_untold_ ? nodes_not_before_ : kNever);
  }
  // The same for the list of nodes. Pre: take_news() was called with the present state.
  [[nodiscard]] std::vector<NodeUpdate> take_node_news(Instant now);

  // For an agent that has registered with a list of this digest: what brings it to where the others
  // are. After an election thousands come at once, nearly all with the list that the term began
  // with: they are spared the whole.
  [[nodiscard]] ServiceUpdate greeting(std::uint64_t digest) const;
  [[nodiscard]] std::vector<NodeUpdate> node_greeting(std::uint64_t digest) const;

  // A client waits until its agent lists what it has registered. So these nodes, whose
  // registrations have changed since the last call, are sent the newest lists ahead of the others.
  [[nodiscard]] std::set<NodeName> take_registering() { return listing_.take_registering(); }
  [[nodiscard]] const Listing& newest() const { return listing_; }
  // What all who were greeted have by now.
  [[nodiscard]] const Services& told() const { return told_; }
  [[nodiscard]] const ListedNodes& nodes_told() const { return nodes_told_; }

 private:
  Listing listing_;
  Services first_;
  std::uint64_t first_digest_ = 0;
  Services told_;
  bool untold_ = false;
  Instant not_before_ = Instant::min();
  // The same for the list of nodes.
  ListedNodes first_nodes_;
  std::uint64_t first_nodes_digest_ = 0;
  ListedNodes nodes_told_;
  bool nodes_untold_ = false;
  Instant nodes_not_before_ = Instant::min();
};

}  // namespace muster::discovery
