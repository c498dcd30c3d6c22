#include "failover/traffic/reach_judge.h"

#include <algorithm>

#include "base/model/instance_index.h"
#include "base/request_tally.h"
#include "base/serving/serving.h"
#include "base/traffic_rules.h"

namespace muster::failover {
namespace {

using namespace std::chrono_literals;

constexpr const TrafficRules::Reach& kRules = kTrafficRules.reach;
constexpr Duration kFirstPause = kRules.measure_again.first;
constexpr Duration kMeasuredWithin =
    kRules.series_probes * kRules.series_period + kRules.timeout + 3s;
// Limits on work and memory.
constexpr std::size_t kMeasurementsMax = 32;  // concurrent measurements
constexpr std::size_t kSuspectsAtOnce = 16;   // per workload
constexpr std::size_t kRevisionsKept = 8;

std::string port_text(const Placement& instance, const ReachTarget& target) {
  return "port " + std::to_string(target.probe.port) +
         (target.id.is_floating ? " of " + target.probe.host : "") + " on " + instance.node;
}

}  // namespace

// Interprets one measurement of a workload's instances.
class ReachJudge::Conclusion {
 public:
  Conclusion(const WorkloadRecord& record, const Measurement& measurement)
      : measurement_(measurement),
        threshold_((record.spec.service ? record.spec.service->loss_threshold : Threshold{})
                       .share(kRules.default_percent)
                       .value_or(1)) {}

  [[nodiscard]] std::vector<const Vote*> lossy_votes(ReachId id) const {
    std::vector<const Vote*> lossy;
    for (const Vote& vote : measurement_.votes.at(id)) {
      if (vote.missed > threshold_ * vote.probes) lossy.push_back(&vote);
    }
    return lossy;
  }
  [[nodiscard]] bool is_down(ReachId id) const {
    return lossy_votes(id).size() >= kRules.observers_min;
  }
  [[nodiscard]] bool is_reached(ReachId id) const {
    return !is_down(id) && measurement_.votes.at(id).size() >= kRules.observers_min;
  }
  [[nodiscard]] bool is_blocked(ReachId id) const {
    return std::ranges::all_of(lossy_votes(id),
                               [](const Vote* vote) { return vote->missed == vote->probes; });
  }
  [[nodiscard]] bool is_cut_off(ReachId id) const {
    return std::ranges::all_of(measurement_.votes.at(id),
                               [](const Vote& vote) { return 2 * vote.missed > vote.probes; });
  }

  [[nodiscard]] bool has_reached_sibling(const Placement& instance) const {
    return std::ranges::any_of(measurement_.votes, [&](const auto& entry) {
      const ReachId id = entry.first;
      return id.instance != instance.instance && !id.is_floating && is_reached(id);
    });
  }

  [[nodiscard]] std::string text(const Placement& instance, const ReachTarget& target) const {
    std::string observers;
    double probes = 0;
    double missed = 0;
    std::vector<const Vote*> votes = lossy_votes(target.id);
    std::ranges::sort(votes, {}, &Vote::observer);
    for (const Vote* vote : votes) {
      observers += (observers.empty()      ? ""
                    : vote == votes.back() ? " and "
                                           : ", ") +
                   vote->observer;
      probes += vote->probes;
      missed += vote->missed;
    }
    const std::string port = port_text(instance, target);
    return is_blocked(target.id) ? port + " cannot be reached from " + observers
                                 : port + " loses " + percent_text(missed / probes) +
                                       " of the connections from " + observers;
  }

 private:
  const Measurement& measurement_;
  double threshold_;
};

void ReachJudge::schedule(const std::string& name, Workload& workload, Instant due) {
  agenda_.erase({std::exchange(workload.due, due), name});
  if (due != kNever) agenda_.emplace(due, name);
}

void ReachJudge::measure_soon(const std::string& name, Workload& workload, Instant now) {
  if (workload.measurement || workload.suspects.empty()) return;
  schedule(name, workload, std::min(workload.due, std::max(now, workload.concluded_at + 1s)));
}

void ReachJudge::on_reached(const Placement& instance, ReachId id, Instant now) {
  Workload& workload = workloads_[instance.workload];
  workload.reached_targets.insert(id);
  if (workload.suspects.contains(id)) workload.reached_again_at = now;
  const bool is_first = workload.reached.emplace(instance.revision, id.is_floating).second;
  while (workload.reached.size() > kRevisionsKept) workload.reached.erase(workload.reached.begin());
  if (is_first || (workload.suspects.contains(id) && now >= workload.concluded_at + kFirstPause))
    measure_soon(instance.workload, workload, now);
}

Instant ReachJudge::reached_again_at(const std::string& workload) const {
  const auto found = workloads_.find(workload);
  return found == workloads_.end() ? kNever : found->second.reached_again_at;
}

void ReachJudge::on_result(const ClusterState& state, const NodeName& observer,
                           const ReachResult& result, Instant now) {
  const auto found = state.placements.find(result.id.instance);
  if (found == state.placements.end() || result.missed > result.probes ||
      std::ranges::count(targets_.observers_of(found->second.node), observer) == 0)
    return;
  const std::string& name = found->second.workload;
  if (result.series == 0 && result.missed == 0) return on_reached(found->second, result.id, now);
  Workload& workload = workloads_[name];
  if (workload.suspects.empty()) workload.suspected_since = now;
  if (result.series == 0) {
    workload.reached_again_at = kNever;
    const auto doubted = doubted_until_.find(observer);
    if (doubted != doubted_until_.end() && now < doubted->second) return;
    if (reach_target(state, result.id) && workload.suspects.insert(result.id).second)
      measure_soon(name, workload, now);
    return;
  }
  if (!workload.measurement || workload.measurement->series != result.series) return;
  const auto votes = workload.measurement->votes.find(result.id);
  if (votes == workload.measurement->votes.end() ||
      std::ranges::count(votes->second, observer, &Vote::observer) != 0)
    return;
  // Fewer probes mean that the observer was not able to send them, so its vote is ignored.
  if (2 * result.probes >= kRules.series_probes)
    votes->second.push_back({observer, result.probes, result.missed});
  if (--workload.measurement->awaited == 0) schedule(name, workload, now);
}

// Takes over the targets that an earlier coordinator found unreachable. It had reached them before.
void ReachJudge::resume(const ClusterState& state, const std::string& name, Instant now) {
  const Outage* outage = open_outage(state, name);
  const bool is_cut_off = outage != nullptr && outage->reason == OutageReason::Unreachable;
  const auto suspect = [&](const Placement& instance, ReachId id) {
    Workload& workload = workloads_[name];
    workload.reached.emplace(instance.revision, id.is_floating);
    workload.suspects.insert(id);
    workload.suspected_since = now;
    measure_soon(name, workload, now);
  };
  for (const Placement* instance : placements_of(state, name)) {
    if (instance->status.excluded == Excluded::Unreachable) {
      suspect(*instance, {instance->instance});
      unreachable_[instance->instance] = {instance->status.probe, true, false, now};
    }
    if (!is_cut_off) continue;
    for (const bool is_floating : {false, true}) {
      const auto target = reach_target(state, {instance->instance, is_floating});
      if (target && outage->cause.starts_with(port_text(*instance, *target) + " "))
        suspect(*instance, target->id);
    }
  }
}

void ReachJudge::follow_workload(const ClusterState& state, const std::string& name, Instant now) {
  if (!workloads_.contains(name)) resume(state, name, now);
  const auto found = workloads_.find(name);
  if (found == workloads_.end()) return;
  Workload& workload = found->second;
  std::erase_if(workload.reached_targets,
                [&](ReachId id) { return !state.placements.contains(id.instance); });
  for (const ReachId id : workload.reached_targets)
    workload.reached.emplace(state.placements.at(id.instance).revision, id.is_floating);
  std::erase_if(workload.suspects, [&](ReachId id) {
    if (reach_target(state, id)) return false;
    const ReachId other{id.instance, !id.is_floating};
    if (!workload.suspects.contains(other) || !reach_target(state, other))
      unreachable_.erase(id.instance);
    return true;
  });
  // A sibling may have been added or removed.
  if (now >= workload.concluded_at + kFirstPause) measure_soon(name, workload, now);
  if (state.workloads.contains(name) || workload.measurement) return;
  schedule(name, workload, kNever);
  workloads_.erase(found);
}

// Skips targets that have never been reached. They may listen on loopback, or be behind a firewall
// on purpose.
std::set<ReachId> ReachJudge::choose(const ClusterState& state, const std::string& name,
                                     Workload& workload) {
  std::set<ReachId> chosen;
  auto next = workload.suspects.upper_bound(workload.measured_last);
  for (auto left = workload.suspects.size(); left != 0 && chosen.size() < kSuspectsAtOnce; --left) {
    if (next == workload.suspects.end()) next = workload.suspects.begin();
    const ReachId id = *next++;
    if (!reach_target(state, id) ||
        !workload.reached.contains({state.placements.at(id.instance).revision, id.is_floating}))
      continue;
    chosen.insert({id, ReachId{id.instance}});
    workload.measured_last = id;
  }
  const std::size_t most = chosen.size() + kRules.siblings_measured;
  for (const Placement* sibling : chosen.empty() ? Placements() : placements_of(state, name)) {
    const ReachId id{sibling->instance};
    if (chosen.size() < most && !workload.suspects.contains(id) && reach_target(state, id))
      chosen.insert(id);
  }
  return chosen;
}

void ReachJudge::begin(const ClusterState& state, const std::string& name, Workload& workload,
                       std::vector<std::pair<NodeName, ReachSeries>>& orders, Instant now) {
  const std::set<ReachId> chosen = choose(state, name, workload);
  if (chosen.empty()) return schedule(name, workload, kNever);
  Measurement& measurement = workload.measurement.emplace(Measurement{++last_series_});
  std::map<NodeName, std::vector<ReachId>> by_observer;
  for (const ReachId id : chosen) {
    measurement.votes[id];
    for (const NodeName& observer : targets_.observers_of(state.placements.at(id.instance).node)) {
      by_observer[observer].push_back(id);
      ++measurement.awaited;
    }
  }
  for (auto& [observer, ids] : by_observer)
    orders.emplace_back(observer, ReachSeries{measurement.series, std::move(ids)});
  ++measurements_;
  schedule(name, workload, now + kMeasuredWithin);
}

// Returns nullopt if the target is unreachable, but that is not a fault.
std::optional<Unreachable> ReachJudge::judge(const ClusterState& state, const Conclusion& found,
                                             ReachId id, const Workload& workload,
                                             const IsAnswering& is_answering) const {
  const Placement& instance = state.placements.at(id.instance);
  if (!workload.reached.contains({instance.revision, id.is_floating}) ||
      (!id.is_floating && found.is_blocked(id) && is_answering(instance)))
    return std::nullopt;
  const auto before = unreachable_.find(id.instance);
  Unreachable verdict = before != unreachable_.end()
                            ? before->second
                            : Unreachable{.why = found.text(instance, *reach_target(state, id)),
                                          .since = workload.suspected_since};
  // A reachable sibling does not show that the floating IP would work on the sibling's node.
  verdict.is_excluded = !id.is_floating && found.has_reached_sibling(instance);
  verdict.is_cut_off = found.is_cut_off(id);
  return verdict;
}

void ReachJudge::conclude(const ClusterState& state, const std::string& name, Workload& workload,
                          const IsAnswering& is_answering, Instant now) {
  Measurement measurement = *std::exchange(workload.measurement, std::nullopt);
  --measurements_;
  workload.concluded_at = now;
  schedule(name, workload, kNever);
  std::erase_if(measurement.votes,
                [&](const auto& one) { return !reach_target(state, one.first); });
  if (measurement.votes.empty()) {
    measure_soon(name, workload, now);
    return follow_workload(state, name, now);
  }
  const Conclusion found(state.workloads.at(name), measurement);
  Unreachables verdicts;  // an endpoint takes precedence over its floating IP
  for (const auto& [id, votes] : measurement.votes) {
    const Placement& instance = state.placements.at(id.instance);
    const bool has_too_few_observers = targets_.observers_of(instance.node).empty();
    if (found.is_reached(id) || has_too_few_observers) {
      workload.suspects.erase(id);
      for (const Vote* vote : found.lossy_votes(id))
        doubted_until_[vote->observer] = now + kRules.doubted_for;
    }
    if (!found.is_down(id)) continue;
    workload.suspects.insert(id);
    if (verdicts.contains(id.instance)) continue;
    if (auto verdict = judge(state, found, id, workload, is_answering))
      verdicts[id.instance] = std::move(*verdict);
  }
  for (const auto& [id, votes] : measurement.votes) {
    if (votes.size() >= kRules.observers_min || !workload.suspects.contains(id))
      unreachable_.erase(id.instance);
  }
  for (auto& [instance, verdict] : verdicts) unreachable_[instance] = std::move(verdict);
  const bool is_unmeasured = std::ranges::any_of(workload.suspects, [&](ReachId id) {
    return !measurement.votes.contains(id) && !unreachable_.contains(id.instance);
  });
  workload.pause = workload.suspects.empty()
                       ? Duration{0}
                       : std::clamp(2 * workload.pause, kFirstPause, kRules.measure_again.most);
  if (!workload.suspects.empty())
    schedule(name, workload,
             now + (is_unmeasured ? std::min(workload.pause, kFirstPause) : workload.pause));
}

std::vector<std::pair<NodeName, ReachSeries>> ReachJudge::step(const ClusterState& state,
                                                               const IsAnswering& is_answering,
                                                               Instant now) {
  std::vector<std::string> due;
  for (auto entry = agenda_.begin(); entry != agenda_.end() && entry->first <= now; ++entry)
    due.push_back(entry->second);
  std::vector<std::pair<NodeName, ReachSeries>> orders;
  for (const std::string& name : due) {
    Workload& workload = workloads_.at(name);
    if (workload.measurement) {
      conclude(state, name, workload, is_answering, now);
    } else if (measurements_ < kMeasurementsMax) {
      begin(state, name, workload, orders, now);
    }
  }
  std::erase_if(doubted_until_, [&](const auto& one) { return now >= one.second; });
  return orders;
}

}  // namespace muster::failover
