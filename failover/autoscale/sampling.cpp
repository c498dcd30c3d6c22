#include "failover/autoscale/sampling.h"

#include <algorithm>
#include <utility>

#include "failover/placement/instances.h"
#include "failover/state/revisions.h"
#include "workloads/spec/container.h"

namespace muster::failover {
namespace {

constexpr Duration kLookEvery = std::chrono::milliseconds(500);  // at most

// One that has been ready may be unready for its load.
bool is_measured(const Placement& copy) {
  const InstanceStatus& status = copy.status;
  return (status.phase == Phase::Ready || (status.phase == Phase::Running && status.was_ready)) &&
         copy.wanted == Wanted::Run && !copy.lost;
}

}  // namespace

const SamplesWanted& Sampling::wanted_of(const NodeName& node) const {
  static const SamplesWanted none;
  const auto found = wanted_.find(node);
  return found == wanted_.end() ? none : found->second;
}

void Sampling::on_readings(const NodeName& node, const Readings& readings, Instant now) {
  const std::vector<SampleAsk>& asks = wanted_of(node).asks;
  for (const Reading& one : readings.all) {
    const auto ask =
        std::lower_bound(asks.begin(), asks.end(), SampleAsk{one.instance, one.measure});
    if (ask == asks.end() || ask->instance != one.instance || ask->measure != one.measure) continue;
    readings_.put(one, now);
    changed_ = true;
  }
}

Instant Sampling::deadline() const {
  if (is_idle()) return kNever;
  return looked_ + (changed_ ? kLookEvery : kSampleEvery);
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
  if (!value && value.error().code == Code::Unavailable) return;  // not yet
  readings_.put({instance.instance, measure, millionths_of(value.value_or(0)).value_or(0),
                 value ? "" : value.error().text},
                looked_);
}

void Sampling::ask(const ClusterState& state, const WorkloadRecord& record, const Measure& measure,
                   bool only_new, const MeasureTraffic& traffic) {
  for (const Placement* copy : placements_of(state_, record.spec.name)) {
    if (!is_measured(*copy) || (only_new && !is_new(record, *copy))) continue;
    if (measure.kind == MeasureKind::Traffic) {
      read_traffic(*copy, measure, traffic);
      continue;
    }
    const auto node = state.nodes.find(copy->node);
    if (node == state.nodes.end() || node->second.cut_off ||
        node->second.info.state_version < kRolloutsSince)
      continue;
    const Measure asked = ReadingTable::asked_of(*copy, measure);
    wanted_[copy->node].asks.push_back(
        {copy->instance, asked, copy->resources,
         workloads::served_at(spec_of(record, copy->revision), asked.port,
                              node->second.info.rpc.host)});
    if (measure.kind == MeasureKind::Prometheus) return;
  }
}

Observed Sampling::observed(const WorkloadRecord& record, const ScaleTarget& target) const {
  const Measure& measure = target.measure;
  const bool for_all = measure.kind == MeasureKind::Prometheus;
  Observed seen;
  std::uint32_t ready = 0;
  for (const Placement* copy : placements_of(state_, record.spec.name)) {
    if (!is_measured(*copy)) continue;
    const Reading* read = readings_.of(*copy, measure);
    // One that is not ready counts only for scaling up.
    const bool overloaded = read != nullptr && read->problem.empty() && read->value > target.target;
    if (copy->status.phase != Phase::Ready && !overloaded && !for_all) continue;
    ++ready;
    if (read != nullptr && read->problem.empty()) {
      if (!for_all || seen.values.empty())
        seen.values[copy->instance] = from_millionths(read->value);
      continue;
    }
    seen.silent += !for_all;
    if (read != nullptr && seen.problem.empty())
      seen.problem =
          "instance " + std::to_string(copy->instance) + " on " + copy->node + ": " + read->problem;
  }
  seen.unready = record.replicas() - std::min(ready, record.replicas());
  return seen;
}

Scaling Sampling::scale(const WorkloadRecord& record, bool no_room, Instant now, Look& out) {
  const std::string& name = record.spec.name;
  const std::uint32_t copies = record.replicas();
  Scaled& scaled = scaled_.try_emplace(name, Scaled{{copies, now}}).first->second;
  Autoscaler::Situation there{copies, {}, record.roll.open(), no_room};
  for (const ScaleTarget& one : record.spec.scale->metrics)
    there.seen.push_back(observed(record, one));
  Scaling scaling = scaled.autoscaler.decide(*record.spec.scale, std::move(there), now);
  if (record.unmanaged || (record.count && record.count->pinned)) {
    scaling.copies = copies;
    scaling.held = record.unmanaged
                       ? "it is not managed"
                       : "an operator has set it, until `muster scale " + name + " auto`";
  } else if (scaling.copies != copies) {
    out.commands.emplace_back(
        Autoscale{name, copies, scaling.copies,
                  scaling.why + (scaling.held.empty() ? "" : "; " + scaling.held)});
  } else if (!scaling.problem.empty() && std::exchange(scaled.told, now) < now - kScaleDownWindow) {
    out.commands.emplace_back(Autoscale{name, copies, copies, scaling.problem});
  }
  return scaling;
}

std::optional<Sampling::Look> Sampling::look(const ClusterState& state, Instant now,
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
  looked_ = now;
  state_.instance_index = state.instance_index;
  state_.placements = state.placements;
  readings_.expire(now);
  wanted_.clear();
  Look out;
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
