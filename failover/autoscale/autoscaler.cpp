#include "failover/autoscale/autoscaler.h"

#include <algorithm>
#include <cmath>

namespace muster::failover {
namespace {

constexpr double kTolerance = 0.1;
constexpr double kRounding = 1e-9;  // 3 x 0.1 / 0.1 is not to be 4
constexpr std::uint32_t kScaleUpCopies = 4;

std::uint32_t copies_for(double exact) {
  return static_cast<std::uint32_t>(std::ceil(std::min(exact, 1e6) - kRounding));
}

bool is_tolerated(double ratio) { return std::abs(ratio - 1) <= kTolerance + kRounding; }

Wish wish_of(const ScaleTarget& of, Observed seen, std::uint32_t copies) {
  Wish wish{of, std::move(seen)};
  const auto& [values, silent, unready, problem] = wish.seen;
  const std::string name = to_text(of.measure) + ": ";
  if (values.empty()) {
    wish.formula = name + "no value";
    return wish;
  }
  const double target = from_millionths(of.target);
  const bool for_all = of.measure.kind == MeasureKind::Prometheus;
  double sum = 0;
  for (const auto& [instance, value] : values) sum += value;
  auto counted = for_all ? std::max(copies, 1U) : static_cast<std::uint32_t>(values.size());
  const bool up = sum > target * counted;
  // What is not known counts against the change.
  const std::uint32_t assumed =
      for_all || sum == target * counted ? 0 : silent + (up ? unready : 0);
  counted += assumed;
  if (!up) sum += target * assumed;
  const double ratio = sum / counted / target;
  // The surge of a rollout is no measure: memory would have it double the count each time.
  const std::uint32_t base = std::min(counted, copies);
  wish.formula = name + std::to_string(base) + " x " + measured_text(of.measure, sum / counted) +
                 " / " + measured_text(of.measure, target);
  std::uint32_t wanted = copies_for(base * ratio);
  if (is_tolerated(ratio)) {
    wanted = copies;
    wish.formula += " is within 10 %";
  } else {
    wish.formula += " = " + decimal_text(base * ratio);
    if (up != (ratio > 1) || (assumed != 0 && up != (wanted > copies))) wanted = copies;
  }
  if (assumed != 0)
    wish.formula +=
        ", with " + std::to_string(assumed) + " without a value as " + (up ? "0" : "the target");
  wish.copies = wanted;
  return wish;
}

}  // namespace

std::uint32_t Autoscaler::highest_lately(std::uint32_t wish, Instant now) {
  while (!wishes_.empty() && wishes_.back().second <= wish) wishes_.pop_back();
  wishes_.emplace_back(now, wish);
  while (now - wishes_.front().first >= kScaleDownWindow) wishes_.pop_front();
  return wishes_.front().second;
}

std::uint32_t Autoscaler::most_for_now(std::uint32_t copies, Instant now) {
  if (copies != copies_) changes_.emplace_back(looked_, std::int64_t{copies} - copies_);
  copies_ = copies;
  looked_ = now;
  while (!changes_.empty() && now - changes_.front().first >= kScaleUpPeriod) changes_.pop_front();
  std::int64_t before = copies;
  for (const auto& [at, more] : changes_) before -= more;
  return static_cast<std::uint32_t>(
      std::max<std::int64_t>({before + kScaleUpCopies, 2 * before, copies}));
}

Scaling Autoscaler::decide(const ScaleSpec& spec, Situation now_there, Instant now) {
  const std::uint32_t copies = now_there.copies;
  Scaling out;
  bool blind = false;
  for (std::size_t i = 0; i < spec.metrics.size(); ++i) {
    const Wish& wish =
        out.wishes.emplace_back(wish_of(spec.metrics[i], std::move(now_there.seen[i]), copies));
    blind = blind || !wish.copies || !wish.seen.problem.empty();
    if (out.problem.empty() && !wish.seen.problem.empty())
      out.problem = to_text(wish.of.measure) + ": " + wish.seen.problem;
    if (!wish.copies || (*wish.copies <= out.copies && !out.why.empty())) continue;
    out.copies = *wish.copies;
    out.why = wish.formula;
  }
  const auto hold = [&](std::uint32_t least, std::uint32_t most, std::string why) {
    const std::uint32_t held = std::max(least, std::min(out.copies, most));
    if (std::exchange(out.copies, held) != held) out.held = std::move(why);
  };
  if (blind)
    hold(copies, UINT32_MAX, out.problem.empty() ? "a metric has no value yet" : out.problem);
  if (!blind || out.held.empty()) {  // what is not known is no wish
    hold(std::min(copies, highest_lately(out.copies, now)), UINT32_MAX,
         "it goes down only to the highest wish of 5 minutes");
  }
  if (now_there.rolls) hold(copies, UINT32_MAX, "it does not go down during a rollout");
  hold(0, most_for_now(copies, now), "in 15 s it goes up by 4 or 100 %, whichever is more");
  if (now_there.no_room) hold(0, copies, "no node has room for another instance");
  hold(0, spec.max, "scale.max is " + std::to_string(spec.max));
  hold(spec.min, UINT32_MAX, "scale.min is " + std::to_string(spec.min));
  return out;
}

}  // namespace muster::failover
