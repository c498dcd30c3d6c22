#include "agent/core/coordinator/service_feed.h"

#include <set>
#include <utility>

#include "discovery/news.h"

namespace muster::agent {

void ServiceFeed::on_registered(StreamId stream, const rpc::Register& registration) {
  if (registration.info.state_version >= kServicesSince)
    ungreeted_[stream] = {registration.services, registration.nodes};
}

void ServiceFeed::on_closed(StreamId stream) {
  greeted_.erase(stream);
  ahead_.erase(stream);
}

void ServiceFeed::send(StreamId stream, const std::vector<NodeUpdate>& frames) {
  for (const NodeUpdate& frame : frames) effects_.emplace_back(SendFrame{stream, frame});
}

// Nodes come first, so that an agent knows the node of each endpoint.
void ServiceFeed::push(const ClusterState& state, Instant now) {
  if (!publisher_) publisher_.emplace(state);
  const std::optional<ServiceUpdate> news = publisher_->take_news(state, now);
  const std::vector<NodeUpdate> node_news = publisher_->take_node_news(now);
  if (news || !node_news.empty()) {
    for (const auto& [stream, wants_nodes] : greeted_) {
      if (ahead_.contains(stream)) continue;
      if (wants_nodes) send(stream, node_news);
      if (news) effects_.emplace_back(SendFrame{stream, *news});
    }
  }
  greet();
  push_ahead();
}

void ServiceFeed::greet() {
  for (const auto& [stream, has] : std::exchange(ungreeted_, {})) {
    const auto session = sessions_.all().find(stream);
    if (session == sessions_.all().end() || !session->second.registered ||
        !greeted_.emplace(stream, has.nodes != 0).second)
      continue;
    if (has.nodes != 0) send(stream, publisher_->node_greeting(has.nodes));
    effects_.emplace_back(SendFrame{stream, publisher_->greeting(has.services)});
  }
}

// An agent that is ahead is sent what changes at its own node at once. It rejoins the others when
// they are told, with whatever it still lacks.
void ServiceFeed::push_ahead() {
  const discovery::Listing& newest = publisher_->newest();
  const bool services_told = newest.services().shares_all_with(publisher_->told());
  const bool nodes_told = newest.nodes().shares_all_with(publisher_->nodes_told());
  std::set<StreamId> registering;
  for (const NodeName& node : publisher_->take_registering()) {
    const StreamId stream = sessions_.stream_of(node);
    if (!greeted_.contains(stream)) continue;
    registering.insert(stream);
    ahead_.try_emplace(stream, Lists{publisher_->told(), publisher_->nodes_told()});
  }
  for (auto& [stream, has] : ahead_) {
    const bool is_due = registering.contains(stream) || services_told ||
                        (nodes_told && !has.nodes.shares_all_with(newest.nodes()));
    if (!is_due) continue;
    if (greeted_.at(stream)) send(stream, discovery::node_news(has.nodes, newest.nodes()));
    ServiceUpdate news = discovery::news_between(has.services, newest.services());
    if (!discovery::says_nothing(news)) effects_.emplace_back(SendFrame{stream, std::move(news)});
    has = {newest.services(), newest.nodes()};
  }
  if (services_told && nodes_told) ahead_.clear();
}

}  // namespace muster::agent
