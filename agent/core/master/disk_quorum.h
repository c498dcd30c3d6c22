// Tracks whether a majority of the masters can write their logs.
//
// A core; owned by Master, which uses it while it is the coordinator. If too few disks work, writes
// are refused at once.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "api/view.h"
#include "base/time.h"

namespace muster::agent {

class DiskQuorum {
 public:
  [[nodiscard]] bool is_due(Instant now) const { return now >= due_; }
  void update(const std::vector<ServerView>& servers, Instant now);
  void on_own_error(std::string why) { own_error_ = std::move(why); }  // empty if the disk works
  void end_term();

  [[nodiscard]] bool is_lost() const { return lost_since_ != kNever; }
  [[nodiscard]] bool is_lost_for(Duration time, Instant now) const {
    return is_lost() && now - lost_since_ >= time;
  }
  [[nodiscard]] std::string why() const;  // the error text for a client whose write is refused

 private:
  std::vector<NodeName> failing_;  // voters whose disks fail
  Instant lost_since_ = kNever;
  Instant due_{};
  std::string own_error_;
};

}  // namespace muster::agent
