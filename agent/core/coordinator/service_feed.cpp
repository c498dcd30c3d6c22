#include "agent/core/coordinator/service_feed.h"

#include <set>
#include <utility>

#include "discovery/updates.h"

namespace muster::agent {

void ServiceFeed::on_registered(StreamId stream, const rpc::Register& registration) {
  new_streams_[stream] = {registration.services, registration.nodes};
}

void ServiceFeed::on_closed(StreamId stream) {
  subscribers_.erase(stream);
  ahead_.erase(stream);
}

void ServiceFeed::send(StreamId stream, const std::vector<NodeUpdate>& frames) {
  for (const NodeUpdate& frame : frames) effects_.emplace_back(SendFrame{stream, frame});
}

// Nodes are sent first, so that an agent knows the node of each endpoint.
void ServiceFeed::push(const ClusterState& state, Instant now) {
  if (!publisher_) publisher_.emplace(state);
  const std::optional<ServiceUpdate> update = publisher_->take_update(state, now);
  const std::vector<NodeUpdate> node_updates = publisher_->take_node_updates(now);
  if (update || !node_updates.empty()) {
    for (const auto& [stream, wants_nodes] : subscribers_) {
      if (ahead_.contains(stream)) continue;
      if (wants_nodes) send(stream, node_updates);
      if (update) effects_.emplace_back(SendFrame{stream, *update});
    }
  }
  send_initial_lists();
  push_ahead();
}

void ServiceFeed::send_initial_lists() {
  for (const auto& [stream, has] : std::exchange(new_streams_, {})) {
    const auto session = sessions_.all().find(stream);
    if (session == sessions_.all().end() || !session->second.registered ||
        !subscribers_.emplace(stream, has.nodes != 0).second)
      continue;
    if (has.nodes != 0) send(stream, publisher_->initial_node_updates(has.nodes));
    effects_.emplace_back(SendFrame{stream, publisher_->initial_update(has.services)});
  }
}

// Sends an agent the changes of its own node at once, ahead of the other agents. When the others
// get their update, this agent gets the changes that it still lacks, and is in step with them
// again.
void ServiceFeed::push_ahead() {
  const discovery::Listing& newest = publisher_->newest();
  const bool services_published = newest.services().shares_all_with(publisher_->published());
  const bool nodes_published = newest.nodes().shares_all_with(publisher_->nodes_published());
  std::set<StreamId> registering;
  for (const NodeName& node : publisher_->take_registering()) {
    const StreamId stream = sessions_.stream_of(node);
    if (!subscribers_.contains(stream)) continue;
    registering.insert(stream);
    ahead_.try_emplace(stream, Lists{publisher_->published(), publisher_->nodes_published()});
  }
  for (auto& [stream, has] : ahead_) {
    const bool is_due = registering.contains(stream) || services_published ||
                        (nodes_published && !has.nodes.shares_all_with(newest.nodes()));
    if (!is_due) continue;
    if (subscribers_.at(stream)) send(stream, discovery::node_updates(has.nodes, newest.nodes()));
    ServiceUpdate update = discovery::update_between(has.services, newest.services());
    if (!discovery::is_empty_update(update))
      effects_.emplace_back(SendFrame{stream, std::move(update)});
    has = {newest.services(), newest.nodes()};
  }
  if (services_published && nodes_published) ahead_.clear();
}

}  // namespace muster::agent
