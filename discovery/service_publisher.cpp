#include "discovery/service_publisher.h"

#include <utility>

#include "discovery/news.h"

namespace muster::discovery {

ServicePublisher::ServicePublisher(const ClusterState& state) {
  listing_.follow(state);
  first_ = told_ = listing_.services();
  first_digest_ = digest_of(first_);
  first_nodes_ = nodes_told_ = listing_.nodes();
  first_nodes_digest_ = digest_of(first_nodes_);
  static_cast<void>(listing_.take_registering());  // the greetings have all that
}

std::optional<ServiceUpdate> ServicePublisher::take_news(const ClusterState& state, Instant now) {
  listing_.follow(state);
  untold_ = !listing_.services().shares_all_with(told_);
  if (!untold_ || now < not_before_) return std::nullopt;
  untold_ = false;
  ServiceUpdate news = news_between(std::exchange(told_, listing_.services()), listing_.services());
  if (says_nothing(news)) return std::nullopt;
  not_before_ = now + kServiceNewsEvery;
  return news;
}

ServiceUpdate ServicePublisher::greeting(std::uint64_t digest) const {
  return digest == first_digest_ ? news_between(first_, told_) : ServiceUpdate{true, told_};
}

std::vector<NodeUpdate> ServicePublisher::take_node_news(Instant now) {
  nodes_untold_ = !listing_.nodes().shares_all_with(nodes_told_);
  if (!nodes_untold_ || now < nodes_not_before_) return {};
  nodes_untold_ = false;
  nodes_not_before_ = now + kServiceNewsEvery;
  return node_news(std::exchange(nodes_told_, listing_.nodes()), listing_.nodes());
}

std::vector<NodeUpdate> ServicePublisher::node_greeting(std::uint64_t digest) const {
  return digest == first_nodes_digest_ ? node_news(first_nodes_, nodes_told_)
                                       : node_news({}, nodes_told_, true);
}

}  // namespace muster::discovery
