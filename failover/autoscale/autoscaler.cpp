#include "failover/autoscale/autoscaler.h"

#include <algorithm>
#include <cmath>

namespace muster::failover {
namespace {

constexpr double kTolerance = 0.1;
constexpr double kRounding = 1e-9;  // 3 x 0.1 / 0.1 must not be rounded up to 4
constexpr std::uint32_t kScaleUpReplicas = 4;

std::uint32_t replicas_for(double exact) {
  return static_cast<std::uint32_t>(std::ceil(std::min(exact, 1e6) - kRounding));
}

bool is_tolerated(double ratio) { return std::abs(ratio - 1) <= kTolerance + kRounding; }

Recommendation recommend(const ScaleTarget& of, Observed seen, std::uint32_t replicas) {
  Recommendation recommendation{of, std::move(seen)};
  const auto& [values, silent, unready, problem] = recommendation.seen;
  const std::string name = to_text(of.measure) + ": ";
  if (values.empty()) {
    recommendation.formula = name + "no value";
    return recommendation;
  }
  const double target = from_millionths(of.target);
  const bool for_all = of.measure.kind == MeasureKind::Prometheus;
  double sum = 0;
  for (const auto& [instance, value] : values) sum += value;
  auto counted = for_all ? std::max(replicas, 1U) : static_cast<std::uint32_t>(values.size());
  const bool up = sum > target * counted;
  // Instances without a value are assumed to have the value that works against the change.
  const std::uint32_t assumed =
      for_all || sum == target * counted ? 0 : silent + (up ? unready : 0);
  counted += assumed;
  if (!up) sum += target * assumed;
  const double ratio = sum / counted / target;
  // Surge instances of a rollout do not count. Otherwise a memory target would double the count
  // with each rollout.
  const std::uint32_t base = std::min(counted, replicas);
  recommendation.formula = name + std::to_string(base) + " x " +
                           measured_text(of.measure, sum / counted) + " / " +
                           measured_text(of.measure, target);
  std::uint32_t wanted = replicas_for(base * ratio);
  if (is_tolerated(ratio)) {
    wanted = replicas;
    recommendation.formula += " is within 10 %";
  } else {
    recommendation.formula += " = " + decimal_text(base * ratio);
    if (up != (ratio > 1) || (assumed != 0 && up != (wanted > replicas))) wanted = replicas;
  }
  if (assumed != 0)
    recommendation.formula +=
        ", with " + std::to_string(assumed) + " without a value as " + (up ? "0" : "the target");
  recommendation.replicas = wanted;
  return recommendation;
}

}  // namespace

std::uint32_t Autoscaler::highest_in_window(std::uint32_t recommendation, Instant now) {
  while (!recommendations_.empty() && recommendations_.back().second <= recommendation)
    recommendations_.pop_back();
  recommendations_.emplace_back(now, recommendation);
  while (now - recommendations_.front().first >= kScaleDownWindow) recommendations_.pop_front();
  return recommendations_.front().second;
}

std::uint32_t Autoscaler::scale_up_limit(std::uint32_t replicas, Instant now) {
  if (replicas != replicas_)
    changes_.emplace_back(evaluated_at_, std::int64_t{replicas} - replicas_);
  replicas_ = replicas;
  evaluated_at_ = now;
  while (!changes_.empty() && now - changes_.front().first >= kScaleUpPeriod) changes_.pop_front();
  std::int64_t before = replicas;
  for (const auto& [at, more] : changes_) before -= more;
  return static_cast<std::uint32_t>(
      std::max<std::int64_t>({before + kScaleUpReplicas, 2 * before, replicas}));
}

Scaling Autoscaler::decide(const ScaleSpec& spec, Situation situation, Instant now) {
  const std::uint32_t replicas = situation.replicas;
  Scaling out;
  bool lacks_data = false;
  for (std::size_t i = 0; i < spec.metrics.size(); ++i) {
    const Recommendation& recommendation = out.recommendations.emplace_back(
        recommend(spec.metrics[i], std::move(situation.seen[i]), replicas));
    lacks_data = lacks_data || !recommendation.replicas || !recommendation.seen.problem.empty();
    if (out.problem.empty() && !recommendation.seen.problem.empty())
      out.problem = to_text(recommendation.of.measure) + ": " + recommendation.seen.problem;
    if (!recommendation.replicas || (*recommendation.replicas <= out.replicas && !out.why.empty()))
      continue;
    out.replicas = *recommendation.replicas;
    out.why = recommendation.formula;
  }
  const auto hold = [&](std::uint32_t least, std::uint32_t most, std::string why) {
    const std::uint32_t held = std::max(least, std::min(out.replicas, most));
    if (std::exchange(out.replicas, held) != held) out.held = std::move(why);
  };
  if (lacks_data)
    hold(replicas, UINT32_MAX, out.problem.empty() ? "a metric has no value yet" : out.problem);
  if (!lacks_data || out.held.empty()) {  // A missing metric is not recorded as a recommendation.
    hold(std::min(replicas, highest_in_window(out.replicas, now)), UINT32_MAX,
         "it goes down only to the highest wish of 5 minutes");
  }
  if (situation.rolls) hold(replicas, UINT32_MAX, "it does not go down during a rollout");
  hold(0, scale_up_limit(replicas, now), "in 15 s it goes up by 4 or 100 %, whichever is more");
  if (situation.no_room) hold(0, replicas, "no node has room for another instance");
  hold(0, spec.max, "scale.max is " + std::to_string(spec.max));
  hold(spec.min, UINT32_MAX, "scale.min is " + std::to_string(spec.min));
  return out;
}

}  // namespace muster::failover
