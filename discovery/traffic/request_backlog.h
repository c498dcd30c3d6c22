// Finds the requests of one endpoint that have waited too long for an answer, and those of them
// that their clients have given up.
//
// A core. HAProxy only reports how many requests have begun, were answered and are open. A request
// that its client gives up quickly is not overdue, nor is a usual number of long polls.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "base/time.h"
#include "base/traffic.h"

namespace muster::discovery {

struct ServerCounts {  // for one interval
  RequestCounts counts{};
  // HTTP requests that are open at the end of the interval, including those whose body is being
  // sent.
  std::uint64_t open = 0;
  bool operator==(const ServerCounts&) const = default;
};

class RequestBacklog {
 public:
  // Sets `overdue` and `abandoned` in the counts of `interval`. `usual_waiting` is the mean number
  // of requests that wait for a healthy endpoint.
  void advance(ServerCounts& interval, Duration timeout, double usual_waiting, Instant now);
  [[nodiscard]] std::uint64_t stuck() const { return stuck_; }  // overdue, and still waiting

 private:
  std::deque<std::pair<Instant, std::uint64_t>> young_;  // requests younger than the timeout
  std::uint64_t young_sum_ = 0;
  std::uint64_t waiting_ = 0;
  std::uint64_t waiting_before_ = 0;  // waiting_ one interval earlier
  std::uint64_t stuck_ = 0;           // a part of waiting_
};

}  // namespace muster::discovery
