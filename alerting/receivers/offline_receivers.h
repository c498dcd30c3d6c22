// Holds notifications back while this node's own network link is down, and for a while afterwards.
//
// A core. A node without a link takes all others for failed. If its retries went on, those alerts
// would reach people as soon as the link returns, before the node has heard from the others. A
// receiver that answers without the link, as through another interface, is not held back.
#pragma once

#include <map>
#include <string>

#include "base/time.h"

namespace muster::alerting {

class OfflineReceivers {
 public:
  // Call before may_try(), and every few seconds.
  void on_link(bool is_down, Instant now) {
    if (is_down) held_until_ = now + kCatchesUpWithin;
    if (now >= held_until_) next_try_.clear();
  }
  // The integration did not answer an attempt during which the link was down.
  void on_unanswered(const std::string& integration, Instant now) {
    next_try_[integration] = now + kTriedEvery;
  }
  [[nodiscard]] bool may_try(const std::string& integration, Instant now) const {
    const auto found = next_try_.find(integration);
    return found == next_try_.end() || now >= found->second;
  }

 private:
  static constexpr Duration kCatchesUpWithin = std::chrono::seconds(15);
  static constexpr Duration kTriedEvery = std::chrono::minutes(2);  // it may have another route

  std::map<std::string, Instant> next_try_;
  Instant held_until_{};
};

}  // namespace muster::alerting
