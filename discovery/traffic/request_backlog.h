// Finds the requests of one endpoint that have waited too long for an answer.
//
// A core. HAProxy only says how many requests have begun, were answered and are open. A request
// that its client gives up quickly is not overdue, nor is a usual number of long polls.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "base/time.h"
#include "base/traffic.h"

namespace muster::discovery {

struct ServerCounts {  // of one interval
  RequestCounts counts{};
  std::uint64_t open = 0;  // HTTP requests at its end, also those whose body is being sent
  bool operator==(const ServerCounts&) const = default;
};

class RequestBacklog {
 public:
  // Returns how many have become overdue in this interval. `usual_waiting`: the mean number of
  // requests that wait for a healthy endpoint.
  [[nodiscard]] std::uint64_t advance(const ServerCounts& interval, Duration timeout,
                                      double usual_waiting, Instant now);
  [[nodiscard]] std::uint64_t stuck() const { return stuck_; }  // overdue, and still waiting

 private:
  std::deque<std::pair<Instant, std::uint64_t>> young_;  // requests within the timeout
  std::uint64_t young_sum_ = 0;
  std::uint64_t waiting_ = 0;
  std::uint64_t waiting_before_ = 0;  // an interval earlier
  std::uint64_t stuck_ = 0;           // a part of waiting_
};

}  // namespace muster::discovery
