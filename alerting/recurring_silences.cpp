#include "alerting/recurring_silences.h"

#include <algorithm>
#include <utility>

namespace muster::alerting {
namespace {

constexpr Duration kReviewEvery = std::chrono::milliseconds(500);
constexpr Duration kMoveAgainAfter = std::chrono::seconds(2);
constexpr Duration kVerifyEvery = std::chrono::hours(1);
constexpr std::size_t kIntervalsAtOnce = 2;  // searching one interval may take milliseconds

// A silence without a next occurrence is ended.
MoveSilence move_to(const std::optional<TimeSpan>& next, const std::string& id,
                    const SilenceRecord& silence, WallTime now) {
  if (!next) return {id, std::min(silence.starts, now), std::min(silence.ends, now)};
  const bool goes_on = silence.starts <= now && now < silence.ends && next->from <= now;
  return {id, goes_on ? silence.starts : next->from, next->until};
}

}  // namespace

std::vector<MoveSilence> RecurringSilences::take_due(
    const ClusterState& state, const std::shared_ptr<const AlertingConfig>& config, WallTime wall,
    Instant now) {
  if (now < not_before_) return {};
  not_before_ = now + kReviewEvery;
  if (std::exchange(config_, config) != config) reviews_.clear();
  std::erase_if(reviews_, [&](const auto& one) { return !state.silences.contains(one.first); });
  std::map<std::string, std::optional<TimeSpan>> occurrences;  // by interval
  std::vector<MoveSilence> moves;
  for (const auto& [id, silence] : state.silences) {
    if (silence.during.empty()) continue;
    Review& review = reviews_[id];
    if (now < review.again_at && review.ends == silence.ends) continue;
    if (!occurrences.contains(silence.during)) {
      if (occurrences.size() == kIntervalsAtOnce) continue;
      const auto interval = config->time_intervals.find(silence.during);
      occurrences[silence.during] = interval == config->time_intervals.end()
                                        ? std::nullopt
                                        : next_occurrence(interval->second, wall);
    }
    const MoveSilence move = move_to(occurrences.at(silence.during), id, silence, wall);
    const bool stays = move.starts == silence.starts && move.ends == silence.ends;
    const Duration left =
        silence.ends > wall ? std::min<Duration>(silence.ends - wall, kVerifyEvery) : kVerifyEvery;
    review = {silence.ends, now + (stays ? left : kMoveAgainAfter)};
    if (!stays) moves.push_back(move);
  }
  return moves;
}

}  // namespace muster::alerting
