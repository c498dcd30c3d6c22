#include "configuration/steps.h"

#include <algorithm>

namespace muster::configuration {
namespace {

using State = Taker::State;

bool can_be_asked(const Taker& taker) {
  return taker.state != State::Away && taker.state != State::Lost;
}

// Empty: nothing speaks against it.
std::string why_back(const Rollout& rollout, const std::vector<Taker>& takers) {
  std::vector<std::string> lost;
  std::size_t were = 0;
  bool canary = rollout.nodes.empty();
  for (const Taker& one : takers) {
    const bool lost_since = one.state == State::Lost && one.since >= rollout.began;
    were += one.state != State::Lost || lost_since ? 1 : 0;
    if (!is_due(rollout, one.name)) continue;
    if (one.state == State::Failed) return one.name + " " + one.why;
    canary = canary || (one.name == rollout.nodes.front() && can_be_asked(one));
    if (lost_since && one.since <= rollout.step_at + kWatchedFor) lost.push_back(one.name);
  }
  if (!canary) return "its canary " + rollout.nodes.front() + " is lost";
  if (lost.size() <= 1 || lost.size() * 100 <= were) return "";
  return std::to_string(lost.size()) + " of " + std::to_string(were) +
         " nodes were lost with it, among them " + lost[0] + " and " + lost[1];
}

std::vector<std::string> choose(const Rollout& rollout, const std::vector<Taker>& takers,
                                const std::function<int(const std::string&)>& rank,
                                std::size_t count) {
  std::vector<std::pair<int, std::string>> ranked;
  for (const Taker& one : takers) {
    if (!can_be_asked(one) || is_due(rollout, one.name)) continue;
    ranked.emplace_back(one.name == rollout.canary ? -1 : rank(one.name), one.name);
  }
  std::sort(ranked.begin(), ranked.end());
  std::vector<std::string> names;
  for (std::size_t i = 0; i < std::min(count, ranked.size()); ++i)
    names.push_back(ranked[i].second);
  return names;
}

}  // namespace

bool is_due(const Rollout& rollout, const std::string& name) {
  if (rollout.stage == Stage::All || rollout.stage == Stage::Done) return true;
  return std::find(rollout.nodes.begin(), rollout.nodes.end(), name) != rollout.nodes.end();
}

bool is_watched(const Rollout& rollout, WallTime at) {
  // A loss at the very end takes a moment to be on record.
  const bool recent = at <= rollout.step_at + kWatchedFor + std::chrono::minutes(1);
  return rollout.under_way() ||
         (rollout.stage == Stage::Done && rollout.before != rollout.version && recent);
}

std::optional<Step> next_step(const Rollout& rollout, const std::vector<Taker>& takers,
                              const std::function<int(const std::string&)>& rank, WallTime at) {
  if (!is_watched(rollout, at)) return std::nullopt;
  if (std::string why = why_back(rollout, takers); !why.empty())
    return Step{Stage::Reverted, {}, std::move(why)};
  if (!rollout.under_way() || (rollout.paused && !rollout.promoted)) return std::nullopt;
  if (rollout.stage == Stage::Canary && rollout.nodes.empty()) {
    std::vector<std::string> first = choose(rollout, takers, rank, 1);
    if (first.empty()) return std::nullopt;
    const bool asked = first.front() == rollout.canary;
    return Step{Stage::Canary, std::move(first), asked ? "as it was asked" : "one node first"};
  }
  std::size_t there = 0;
  std::size_t have = 0;
  for (const Taker& one : takers) {
    if (!can_be_asked(one)) continue;
    ++there;
    if (!is_due(rollout, one.name)) continue;
    ++have;
    if (one.state != State::Good && !rollout.promoted) return std::nullopt;
  }
  const std::string why =
      rollout.promoted ? "it was promoted" : std::to_string(have) + " found it good";
  if (have == there) return Step{Stage::Done, {}, why};
  const std::size_t tenth = std::max<std::size_t>(2, (there + 9) / 10);
  if (rollout.stage != Stage::Canary || tenth >= there) return Step{Stage::All, {}, why};
  return Step{Stage::Tenth, choose(rollout, takers, rank, tenth - have), why};
}

}  // namespace muster::configuration
