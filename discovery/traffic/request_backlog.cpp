#include "discovery/traffic/request_backlog.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace muster::discovery {
namespace {

std::uint64_t less(std::uint64_t whole, std::uint64_t part) {
  return whole - std::min(whole, part);
}

}  // namespace

void RequestBacklog::advance(ServerCounts& interval, Duration timeout, double usual_waiting,
                             Instant now) {
  RequestCounts& counts = interval.counts;
  if (counts.requests != 0) young_.emplace_back(now, counts.requests);
  young_sum_ += counts.requests;
  for (; !young_.empty() && young_.front().first + timeout <= now; young_.pop_front())
    young_sum_ -= young_.front().second;
  const auto usual = static_cast<std::uint64_t>(2 * (usual_waiting + std::sqrt(usual_waiting)));
  const std::uint64_t unanswered =
      less(waiting_ + counts.requests, counts.answers + counts.failed_connections);
  const std::uint64_t given_up = less(unanswered, interval.open);
  // Abandoned requests count as timed out only if the backlog has lasted. The oldest ones were
  // already counted as stuck.
  const std::uint64_t lasting = less(std::min(waiting_, waiting_before_), usual);
  const std::uint64_t timed_out = less(std::min(given_up, lasting), stuck_);
  counts.abandoned = timed_out + std::min(given_up, stuck_);
  waiting_before_ = std::exchange(waiting_, unanswered - given_up);
  stuck_ = std::min(less(stuck_, given_up), waiting_);
  const std::uint64_t newly_stuck = less(waiting_, std::max(young_sum_, usual) + stuck_);
  stuck_ += newly_stuck;
  counts.overdue = timed_out + newly_stuck;
}

}  // namespace muster::discovery
