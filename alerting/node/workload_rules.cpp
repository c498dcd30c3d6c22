#include "alerting/node/workload_rules.h"

#include <algorithm>
#include <utility>

#include "base/model/readings.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

std::vector<const Measure*> measures_of(const NodeRule& rule) {
  std::vector<const Measure*> measures;
  for (const Condition& condition : rule.conditions) {
    measures.push_back(&condition.of);
    if (condition.per) measures.push_back(&*condition.per);
  }
  return measures;
}

EvaluatorOptions with_interval(EvaluatorOptions options) {
  options.interval = kSampleEvery;
  return options;
}

}  // namespace

WorkloadRules::WorkloadRules(EvaluatorOptions options)
    : evaluator_(with_interval(std::move(options))) {}

void WorkloadRules::configure(const std::vector<NodeRule>& rules, const ClusterState& state) {
  std::set<std::string> absent;
  for (const NodeRule& rule : rules) {
    if (!state.workloads.contains(rule.workload)) absent.insert(rule.workload);
  }
  if (std::exchange(is_configured_, true) && absent == absent_) return;
  absent_ = std::move(absent);
  evaluated_at_ = {};
  wanted_.clear();
  std::vector<NodeRule> present;  // the alerts of a deleted workload resolve
  for (const NodeRule& rule : rules) {
    if (absent_.contains(rule.workload) && rule.missing != Missing::Fire) continue;
    present.push_back(rule);
    for (const Measure* measure : measures_of(rule)) {
      if (measure->sampled->kind == MeasureKind::Metric)
        wanted_[rule.workload].insert(*measure->sampled);
    }
  }
  evaluator_.configure(present);
  if (std::exchange(has_resumed_, true) || present.empty()) return;
  for (const auto& [id, record] : state.alerts) {
    if (!record.over && record.source == AlertSource::Cluster) evaluator_.resume(record);
  }
}

Families WorkloadRules::read_all(const std::vector<NodeRule>& rules, const ClusterState& state,
                                 const Read& read) {
  warnings_.clear();
  Families families;
  for (const NodeRule& rule : rules) {
    std::string why;
    for (const Measure* measure : measures_of(rule)) {
      const Result<double> value =
          state.workloads.contains(rule.workload)
              ? read(rule.workload, *measure->sampled)
              : fail(Code::NotFound, "no workload is called " + in_quotes(rule.workload));
      if (value) families.push_back({measure->metric, "", MetricType::Gauge, {{{}, *value}}});
      if (!value && value.error().code != Code::Unavailable) why = value.error().text;
    }
    if (!why.empty() && rule.missing != Missing::Fire)
      warnings_.push_back(cannot_fire_text(rule, why));
  }
  return families;
}

void WorkloadRules::evaluate(const std::vector<NodeRule>& rules, const ClusterState& state,
                             const Read& read, WallTime now, std::vector<Alert>& alerts) {
  const bool is_first = !has_resumed_;
  configure(rules, state);
  if (is_first) began_ = now;
  if (std::chrono::abs(now - evaluated_at_) >= kSampleEvery) {
    evaluated_at_ = now;
    const Families families = read_all(rules, state, read);
    // A new coordinator has not sampled for long enough, so its values must not count as missing
    // yet.
    const bool is_early = std::chrono::abs(now - began_) < kReadingLifetime &&
                          std::ranges::any_of(rules, [](const NodeRule& rule) {
                            return rule.missing != Missing::Keep;
                          });
    if (!is_early) evaluator_.evaluate(now, {}, families);
  }
  for (const AlertRecord& record : evaluator_.firing())
    alerts.push_back({record.labels, record.annotations, record.starts_at});
}

}  // namespace muster::alerting
