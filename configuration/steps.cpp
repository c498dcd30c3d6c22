#include "configuration/steps.h"

#include <algorithm>

namespace muster::configuration {
namespace {

using State = RolloutTarget::State;

bool can_be_reached(const RolloutTarget& target) {
  return target.state != State::Away && target.state != State::Lost;
}

// Returns the reason for a rollback, or "" if there is none.
std::string rollback_reason(const Rollout& rollout, const std::vector<RolloutTarget>& targets) {
  std::vector<std::string> lost;
  std::size_t total = 0;
  bool has_canary = rollout.nodes.empty();
  for (const RolloutTarget& one : targets) {
    const bool lost_since = one.state == State::Lost && one.since >= rollout.began;
    total += one.state != State::Lost || lost_since ? 1 : 0;
    if (!is_due(rollout, one.name)) continue;
    if (one.state == State::Failed) return one.name + " " + one.why;
    has_canary = has_canary || (one.name == rollout.nodes.front() && can_be_reached(one));
    if (lost_since && one.since <= rollout.step_at + kWatchPeriod) lost.push_back(one.name);
  }
  if (!has_canary) return "its canary " + rollout.nodes.front() + " is lost";
  if (lost.size() <= 1 || lost.size() * 100 <= total) return "";
  return std::to_string(lost.size()) + " of " + std::to_string(total) +
         " nodes were lost with it, among them " + lost[0] + " and " + lost[1];
}

std::vector<std::string> choose(const Rollout& rollout, const std::vector<RolloutTarget>& targets,
                                const std::function<int(const std::string&)>& rank,
                                std::size_t count) {
  std::vector<std::pair<int, std::string>> ranked;
  for (const RolloutTarget& one : targets) {
    if (!can_be_reached(one) || is_due(rollout, one.name)) continue;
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
  // A node that is lost at the very end of the period takes a moment to be recorded.
  const bool recent = at <= rollout.step_at + kWatchPeriod + std::chrono::minutes(1);
  return rollout.under_way() ||
         (rollout.stage == Stage::Done && rollout.before != rollout.version && recent);
}

std::optional<Step> next_step(const Rollout& rollout, const std::vector<RolloutTarget>& targets,
                              const std::function<int(const std::string&)>& rank, WallTime at) {
  if (!is_watched(rollout, at)) return std::nullopt;
  if (std::string why = rollback_reason(rollout, targets); !why.empty())
    return Step{Stage::Reverted, {}, std::move(why)};
  if (!rollout.under_way() || (rollout.paused && !rollout.promoted)) return std::nullopt;
  if (rollout.stage == Stage::Canary && rollout.nodes.empty()) {
    std::vector<std::string> first = choose(rollout, targets, rank, 1);
    if (first.empty()) return std::nullopt;
    const bool asked = first.front() == rollout.canary;
    return Step{Stage::Canary, std::move(first), asked ? "as it was asked" : "one node first"};
  }
  std::size_t reachable = 0;
  std::size_t with_version = 0;
  for (const RolloutTarget& one : targets) {
    if (!can_be_reached(one)) continue;
    ++reachable;
    if (!is_due(rollout, one.name)) continue;
    ++with_version;
    if (one.state != State::Good && !rollout.promoted) return std::nullopt;
  }
  const std::string why =
      rollout.promoted ? "it was promoted" : std::to_string(with_version) + " found it good";
  if (with_version == reachable) return Step{Stage::Done, {}, why};
  const std::size_t tenth = std::max<std::size_t>(2, (reachable + 9) / 10);
  if (rollout.stage != Stage::Canary || tenth >= reachable) return Step{Stage::All, {}, why};
  return Step{Stage::Tenth, choose(rollout, targets, rank, tenth - with_version), why};
}

}  // namespace muster::configuration
