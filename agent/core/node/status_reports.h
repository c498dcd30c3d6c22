// Queues the changed instance statuses that have not been sent to the coordinator yet.
//
// A core; owned by OwnReports. The masters accept only the first report that an instance has ended,
// so that report is held briefly for the instance's last output.
#pragma once

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::agent {

class StatusReports {
 public:
  void put(const InstanceStatus& status) { changed_[status.instance] = status; }
  void hold(InstanceId instance, Instant now) { held_until_[instance] = now + kHeldMax; }
  void release(InstanceId instance) { held_until_.erase(instance); }
  void clear() { *this = {}; }  // a registration contains all statuses

  // `can_send` is true if there is a coordinator. Otherwise nothing is returned.
  [[nodiscard]] std::vector<InstanceStatus> take(bool can_send, Instant now) {
    std::erase_if(held_until_, [&](const auto& one) { return now >= one.second; });
    std::vector<InstanceStatus> due;
    for (auto next = changed_.begin(); can_send && next != changed_.end();) {
      const auto one = next++;
      if (!held_until_.contains(one->first))
        due.push_back(std::move(changed_.extract(one).mapped()));
    }
    return due;
  }
  [[nodiscard]] Instant deadline() const {
    Instant next = kNever;
    for (const auto& [instance, until] : held_until_) next = std::min(next, until);
    return next;
  }

 private:
  static constexpr Duration kHeldMax = std::chrono::milliseconds(300);
  std::map<InstanceId, InstanceStatus> changed_;
  std::map<InstanceId, Instant> held_until_;
};

}  // namespace muster::agent
