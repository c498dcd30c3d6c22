#include "discovery/service_publisher.h"

#include <utility>

#include "discovery/updates.h"

namespace muster::discovery {

ServicePublisher::ServicePublisher(const ClusterState& state) {
  listing_.follow(state);
  first_ = published_ = listing_.services();
  first_digest_ = digest_of(first_);
  first_nodes_ = nodes_published_ = listing_.nodes();
  first_nodes_digest_ = digest_of(first_nodes_);
  static_cast<void>(listing_.take_registering());  // the initial updates cover these nodes
}

std::optional<ServiceUpdate> ServicePublisher::take_update(const ClusterState& state, Instant now) {
  listing_.follow(state);
  pending_ = !listing_.services().shares_all_with(published_);
  if (!pending_ || now < not_before_) return std::nullopt;
  pending_ = false;
  ServiceUpdate update =
      update_between(std::exchange(published_, listing_.services()), listing_.services());
  if (is_empty_update(update)) return std::nullopt;
  not_before_ = now + kServiceUpdateInterval;
  return update;
}

ServiceUpdate ServicePublisher::initial_update(std::uint64_t digest) const {
  return digest == first_digest_ ? update_between(first_, published_)
                                 : ServiceUpdate{true, published_};
}

std::vector<NodeUpdate> ServicePublisher::take_node_updates(Instant now) {
  nodes_pending_ = !listing_.nodes().shares_all_with(nodes_published_);
  if (!nodes_pending_ || now < nodes_not_before_) return {};
  nodes_pending_ = false;
  nodes_not_before_ = now + kServiceUpdateInterval;
  return node_updates(std::exchange(nodes_published_, listing_.nodes()), listing_.nodes());
}

std::vector<NodeUpdate> ServicePublisher::initial_node_updates(std::uint64_t digest) const {
  return digest == first_nodes_digest_ ? node_updates(first_nodes_, nodes_published_)
                                       : node_updates({}, nodes_published_, true);
}

}  // namespace muster::discovery
