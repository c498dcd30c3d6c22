#include "failover/autoscale/sampling.h"

#include <algorithm>
#include <utility>

#include "failover/placement/instances.h"
#include "failover/state/revisions.h"
#include "workloads/spec/container.h"

namespace muster::failover {
namespace {

constexpr Duration kEvaluateEvery = std::chrono::milliseconds(500);  // the minimum interval

// An instance that has been ready is still measured, because its load may have made it unready.
bool is_measured(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  return (status.phase == Phase::Ready || (status.phase == Phase::Running && status.was_ready)) &&
         placement.wanted == Wanted::Run && !placement.lost;
}

}  // namespace

const SamplesWanted& Sampling::wanted_of(const NodeName& node) const {
  static const SamplesWanted none;
  const auto found = wanted_.find(node);
  return found == wanted_.end() ? none : found->second;
}

void Sampling::on_readings(const NodeName& node, const Readings& readings, Instant now) {
  const std::vector<SampleRequest>& asks = wanted_of(node).asks;
  for (const Reading& one : readings.all) {
    const auto ask =
        std::lower_bound(asks.begin(), asks.end(), SampleRequest{one.instance, one.measure});
    if (ask == asks.end() || ask->instance != one.instance || ask->measure != one.measure) continue;
    readings_.put(one, now);
    changed_ = true;
  }
}

Instant Sampling::deadline() const {
  if (is_idle()) return kNever;
  return evaluated_at_ + (changed_ ? kEvaluateEvery : kSampleEvery);
}

void Sampling::set_rule_measures(RuleMeasures measures) {
  if (measures == rule_measures_) return;
  rule_measures_ = std::move(measures);
  changed_ = true;
}

Result<double> Sampling::sum_of(const std::string& workload, const Measure& measure) const {
  Result<double> sum = fail(Code::Unavailable, "no instance has been read yet");
  for (const Placement* instance : placements_of(state_, workload)) {
    const Reading* read = is_measured(*instance) ? readings_.of(*instance, measure) : nullptr;
    if (read == nullptr) continue;
    if (read->problem.empty()) sum = sum.value_or(0) + from_millionths(read->value);
    if (!sum) sum = fail(Code::NotFound, instance_text(*instance) + ": " + read->problem);
  }
  return sum;
}

void Sampling::read_traffic(const Placement& instance, const Measure& measure,
                            const MeasureTraffic& traffic) {
  if (!traffic) return;
  const Result<double> value = traffic(instance, measure);
  if (!value && value.error().code == Code::Unavailable) return;  // no value yet
  readings_.put({instance.instance, measure, millionths_of(value.value_or(0)).value_or(0),
                 value ? "" : value.error().text},
                evaluated_at_);
}

void Sampling::ask(const ClusterState& state, const WorkloadRecord& record, const Measure& measure,
                   bool only_new, const MeasureTraffic& traffic) {
  for (const Placement* placement : placements_of(state_, record.spec.name)) {
    if (!is_measured(*placement) || (only_new && !is_new(record, *placement))) continue;
    if (measure.kind == MeasureKind::Traffic) {
      read_traffic(*placement, measure, traffic);
      continue;
    }
    const auto node = state.nodes.find(placement->node);
    if (node == state.nodes.end() || node->second.cut_off) continue;
    const Measure asked = ReadingTable::asked_of(*placement, measure);
    wanted_[placement->node].asks.push_back(
        {placement->instance, asked, placement->resources,
         workloads::served_at(spec_of(record, placement->revision), asked.port,
                              node->second.info.rpc.host)});
    if (measure.kind == MeasureKind::Prometheus) return;
  }
}

Observed Sampling::observed(const WorkloadRecord& record, const ScaleTarget& target) const {
  const Measure& measure = target.measure;
  const bool for_all = measure.kind == MeasureKind::Prometheus;
  Observed seen;
  std::uint32_t ready = 0;
  for (const Placement* placement : placements_of(state_, record.spec.name)) {
    if (!is_measured(*placement)) continue;
    const Reading* read = readings_.of(*placement, measure);
    // An instance that is not ready counts only for scaling up.
    const bool overloaded = read != nullptr && read->problem.empty() && read->value > target.target;
    if (placement->status.phase != Phase::Ready && !overloaded && !for_all) continue;
    ++ready;
    if (read != nullptr && read->problem.empty()) {
      if (!for_all || seen.values.empty())
        seen.values[placement->instance] = from_millionths(read->value);
      continue;
    }
    seen.silent += !for_all;
    if (read != nullptr && seen.problem.empty())
      seen.problem = "instance " + std::to_string(placement->instance) + " on " + placement->node +
                     ": " + read->problem;
  }
  seen.unready = record.replicas() - std::min(ready, record.replicas());
  return seen;
}

Scaling Sampling::scale(const WorkloadRecord& record, bool no_room, Instant now, Evaluation& out) {
  const std::string& name = record.spec.name;
  const std::uint32_t replicas = record.replicas();
  Scaled& scaled = scaled_.try_emplace(name, Scaled{{replicas, now}}).first->second;
  Autoscaler::Situation situation{replicas, {}, record.roll.open(), no_room};
  for (const ScaleTarget& one : record.spec.scale->metrics)
    situation.seen.push_back(observed(record, one));
  Scaling scaling = scaled.autoscaler.decide(*record.spec.scale, std::move(situation), now);
  if (record.unmanaged || (record.count && record.count->pinned)) {
    scaling.replicas = replicas;
    scaling.held = record.unmanaged
                       ? "it is not managed"
                       : "an operator has set it, until `muster scale " + name + " auto`";
  } else if (scaling.replicas != replicas) {
    out.commands.emplace_back(
        Autoscale{name, replicas, scaling.replicas,
                  scaling.why + (scaling.held.empty() ? "" : "; " + scaling.held)});
  } else if (!scaling.problem.empty() &&
             std::exchange(scaled.problem_seen_at, now) < now - kScaleDownWindow) {
    out.commands.emplace_back(Autoscale{name, replicas, replicas, scaling.problem});
  }
  return scaling;
}

std::optional<Sampling::Evaluation> Sampling::evaluate(const ClusterState& state, Instant now,
                                                       const MeasureTraffic& traffic) {
  if (is_idle() ? !changed_ : now < deadline()) return std::nullopt;
  changed_ = false;
  const bool was_idle = watched_.empty() && wanted_.empty();
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    if (was != nullptr) watched_.erase(was->first);
    if (is != nullptr && (is->second.spec.scale || is_gated(is->second)))
      watched_.insert(is->first);
    if (was != nullptr && (is == nullptr || !is->second.spec.scale)) scaled_.erase(was->first);
  });
  state_.workloads = state.workloads;
  if (was_idle && is_idle()) return std::nullopt;
  evaluated_at_ = now;
  state_.instance_index = state.instance_index;
  state_.placements = state.placements;
  readings_.expire(now);
  wanted_.clear();
  Evaluation out;
  auto scalings = std::make_shared<Scalings>();
  for (const std::string& name : watched_) {
    const WorkloadRecord& record = state.workloads.at(name);
    if (is_gated(record)) {
      out.gated = true;
      for (const Gate& gate : record.spec.update->gates)
        ask(state, record, gate.measure, true, traffic);
    }
    if (!record.spec.scale) continue;
    for (const ScaleTarget& one : record.spec.scale->metrics)
      ask(state, record, one.measure, false, traffic);
    (*scalings)[name] = scale(record, state.unplaceable.contains(name), now, out);
  }
  for (const auto& [name, measures] : rule_measures_) {
    const auto record = state.workloads.find(name);
    if (record == state.workloads.end()) continue;
    for (const Measure& measure : measures) ask(state, record->second, measure, false, traffic);
  }
  for (auto& [node, wanted] : wanted_) {
    std::sort(wanted.asks.begin(), wanted.asks.end());
    wanted.asks.erase(std::unique(wanted.asks.begin(), wanted.asks.end()), wanted.asks.end());
  }
  scalings_ = std::move(scalings);
  return out;
}

}  // namespace muster::failover
