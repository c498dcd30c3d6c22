#include "health/checks/reach_prober.h"

#include <algorithm>

#include "base/traffic_rules.h"

namespace muster::health {
namespace {

constexpr const char* kCheckName = "(reach)";  // not a valid name for a check
constexpr Duration kFirstProbeWithin = std::chrono::seconds(1);
constexpr Duration kFirstProbeSpacing = std::chrono::milliseconds(10);  // on average
constexpr Duration kSuccessReportDelay = std::chrono::milliseconds(500);

SharedOrder order_for(const ProbeSpec& probe) {
  CheckOrder order;
  order.spec.name = order.spec.workload =
      kCheckName;  // gives the probe the defaults of a workload's probe
  order.spec.probe = probe;
  return std::make_shared<const CheckOrder>(std::move(order));
}

}  // namespace

void ReachProber::schedule(ReachId id, Target& target, Instant due) {
  due_times_.erase({std::exchange(target.due, due), id});
  if (due != kNever) due_times_.emplace(due, id);
}

void ReachProber::on_orders(const ReachOrders& orders, Instant now) {
  std::set<ReachId> gone = std::exchange(by_node_[orders.node], {});
  const Duration spread = kFirstProbeWithin + std::ssize(orders.targets) * kFirstProbeSpacing;
  for (const ReachTarget& one : orders.targets) {
    if (is_local(one.probe.kind) || one.probe.period < kTrafficRules.reach.series_period) continue;
    by_node_[orders.node].insert(one.id);
    gone.erase(one.id);
    Target& target = targets_[one.id];
    if (target.order && target.order->spec.probe == one.probe) continue;
    target.order = order_for(one.probe);
    schedule(one.id, target, now + rng_.below(spread));
  }
  for (const ReachId id : gone) {
    const auto target = targets_.find(id);
    if (target == targets_.end()) continue;
    if (target->second.probes_to_finish != 0) report({id, target->second.series.series}, now);
    schedule(id, target->second, kNever);
    targets_.erase(target);
  }
  if (orders.targets.empty()) by_node_.erase(orders.node);
}

void ReachProber::on_series(const ReachSeries& series, Instant now) {
  for (const ReachId id : series.targets) {
    const auto found = targets_.find(id);
    if (found == targets_.end()) {
      report({id, series.series}, now);
      continue;
    }
    Target& target = found->second;
    target.series = {id, series.series};
    target.probes_to_start = target.probes_to_finish = kTrafficRules.reach.series_probes;
    schedule(id, target, now + rng_.below(kTrafficRules.reach.series_period));
  }
}

void ReachProber::drop_all() {
  by_node_.clear();
  targets_.clear();
  due_times_.clear();
  runs_.clear();
  results_ = {};
  report_at_ = kNever;
}

void ReachProber::report(ReachResult result, Instant by) {
  results_.items.push_back(result);
  report_at_ = std::min(report_at_, by);
}

bool ReachProber::on(const CheckEnded& event, Instant now) {
  if (event.check != kCheckName) return false;
  const auto run = runs_.extract(event.run);
  const auto found = run ? targets_.find(run.mapped().id) : targets_.end();
  if (found == targets_.end()) return true;
  auto& [id, target] = *found;
  const bool was_run = event.result.state != CheckState::Unknown;
  const bool is_missed = was_run && event.result.has_no_connection;
  if (run.mapped().series == 0) {
    if (was_run && std::exchange(target.was_missed, is_missed) != is_missed)
      report({id, 0, 1, is_missed ? 1U : 0U}, is_missed ? now : now + kSuccessReportDelay);
  } else if (run.mapped().series == target.series.series) {
    target.series.probes += was_run ? 1 : 0;
    target.series.missed += is_missed ? 1 : 0;
    if (--target.probes_to_finish != 0) return true;
    report(target.series, now);
    // Ensures that the next miss is reported, or the first success if all probes were missed.
    target.was_missed = target.series.missed == target.series.probes;
  }
  return true;
}

Instant ReachProber::deadline() const {
  return std::min(report_at_, due_times_.empty() ? kNever : due_times_.begin()->first);
}

std::vector<RunCheck> ReachProber::take_due(Instant now) {
  std::vector<RunCheck> due;
  while (!due_times_.empty() && due_times_.begin()->first <= now) {
    const ReachId id = due_times_.begin()->second;
    Target& target = targets_.at(id);
    runs_[++last_run_] = {id, target.probes_to_start != 0 ? target.series.series : 0};
    due.push_back({target.order, last_run_});
    if (target.probes_to_start != 0) --target.probes_to_start;
    // Without jitter, the nodes that probe a target would stay synchronized after a series.
    const Duration period = target.order->spec.probe.period;
    schedule(id, target,
             now + (target.probes_to_start != 0 ? kTrafficRules.reach.series_period
                                                : period * 3 / 4 + rng_.below(period / 2)));
  }
  return due;
}

std::optional<ReachResults> ReachProber::take_results(Instant now) {
  if (now < report_at_) return std::nullopt;
  report_at_ = kNever;
  return std::exchange(results_, {});
}

}  // namespace muster::health
