#include "discovery/herald.h"

#include <utility>

#include "discovery/news.h"

namespace muster::discovery {

Herald::Herald(const ClusterState& state) {
  listing_.follow(state);
  first_ = told_ = listing_.services();
  first_digest_ = digest_of(first_);
}

std::optional<ServiceUpdate> Herald::take_news(const ClusterState& state, Instant now) {
  listing_.follow(state);
  untold_ = !listing_.services().shares_all_with(told_);
  if (!untold_ || now < not_before_) return std::nullopt;
  untold_ = false;
  ServiceUpdate news = news_between(std::exchange(told_, listing_.services()), listing_.services());
  if (says_nothing(news)) return std::nullopt;
  not_before_ = now + kServiceNewsEvery;
  return news;
}

ServiceUpdate Herald::greeting(std::uint64_t digest) const {
  return digest == first_digest_ ? news_between(first_, told_) : ServiceUpdate{true, told_};
}

}  // namespace muster::discovery
