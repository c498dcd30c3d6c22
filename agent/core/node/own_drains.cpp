#include "agent/core/node/own_drains.h"

#include <utility>

namespace muster::agent {

std::optional<DrainRequests> OwnDrains::take_requests(const CowMap<std::uint64_t, Drain>& drains) {
  if (drains.shares_all_with(requested_) || (drains.empty() && requested_.empty()))
    return std::nullopt;
  requested_ = drains;
  DrainRequests requests;
  for (const auto& [id, drain] : drains) {
    if (requests.items.size() < kDrainsAtOnceMax) requests.items.push_back(drain);
  }
  return requests;
}

std::optional<InspectDrains> OwnDrains::on_questions(const DrainQuestions& questions) {
  const std::uint64_t latest = questions.items.empty() ? 0 : questions.items.back().id;
  if (std::exchange(latest_, latest) == 0 && latest == 0) return std::nullopt;
  return InspectDrains{++round_, questions.items};
}

std::optional<DrainAnswers> OwnDrains::on_checked(const DrainsInspected& checked) const {
  if (checked.round != round_ || latest_ == 0) return std::nullopt;
  DrainAnswers answers{latest_};
  for (const std::uint64_t id : checked.open) answers.open.push_back({id});
  return answers;
}

}  // namespace muster::agent
