#include "base/health/check_dependencies.h"

#include <algorithm>
#include <set>
#include <vector>

#include "base/hosts.h"

namespace muster {
namespace {

using Millis = WallTime::duration;

constexpr std::size_t kAncestorsMax = 256;             // only the nearest dependencies count
constexpr Millis kWaitMin = std::chrono::seconds(10);  // longer than a node takes to report a run
constexpr Millis kWaitMax = std::chrono::minutes(2);

// Returns the transitive dependencies, nearest first.
std::vector<const CheckRecord*> ancestors_of(const ClusterState& state, const CheckRecord& record) {
  std::vector<const CheckRecord*> all{&record};
  std::set<std::string_view> seen;
  for (std::size_t i = 0; i < all.size() && all.size() <= kAncestorsMax; ++i) {
    for (const std::string& name : all[i]->spec.depends_on) {
      const auto found = state.checks.find(name);
      if (found != state.checks.end() && seen.insert(name).second) all.push_back(&found->second);
    }
  }
  all.erase(all.begin());
  return all;
}

bool fails(const CheckRecord& record) {
  return record.has_result() && record.state == CheckState::Failing;
}

// If the check and its dependency both run on the node of `vote`, only the dependency's state on
// that node counts.
bool fails_for(const CheckRecord& dependency, const CheckObservations& observations,
               const CheckVote* vote) {
  if (vote == nullptr || !is_per_node(dependency.spec) ||
      !observations.contains(observation_key(dependency.spec.name, vote->node)))
    return fails(dependency);
  return std::ranges::any_of(dependency.votes, [&](const CheckVote& one) {
    return one.node == vote->node && one.state == CheckState::Failing;
  });
}

// If the nodes of a check vote, the dependency explains the check's failure only when it fails on
// at least half of the check's failing nodes.
bool explains(const CheckRecord& dependency, const CheckObservations& observations,
              const CheckRecord& record, const CheckVote* vote) {
  if (vote != nullptr || record.votes.empty()) return fails_for(dependency, observations, vote);
  int balance = 0;
  for (const CheckVote& one : record.votes) {
    if (one.state == record.state) balance += fails_for(dependency, observations, &one) ? 1 : -1;
  }
  return fails(dependency) && balance >= 0;
}

// A check has been failing since `since`. Returns when it has had a total of `grace` outside the
// outages of its dependency, so short outages do not restart the grace period. Pre: `outages` is
// not empty.
WallTime end_of_grace(const TimeSpans& outages, WallTime since, Millis grace) {
  for (std::size_t i = 1; i < outages.size(); ++i)
    grace -= std::clamp(outages[i].from - std::max(outages[i - 1].until, since), Millis{0}, grace);
  return outages.back().until + grace;
}

Millis time_to_fail(const ProbeSpec& probe) {
  return std::clamp(
      std::chrono::ceil<Millis>(probe.period * probe.failure_threshold + probe.timeout), kWaitMin,
      kWaitMax);
}

enum class Run { Any, Good };

// Whether, on most of the check's nodes, the last run is of this kind and not older than `since`.
bool has_run(const CheckRecord& record, const CheckObservations& observations, WallTime since,
             Run kind) {
  std::size_t nodes = 0;
  std::size_t agreeing = 0;
  each_observation(
      observations, record.spec.name, [&](const NodeName&, const CheckObservation& seen) {
        const std::vector<CheckRun> runs = runs_in(seen.report.recent);
        const bool is_bad = !runs.empty() && runs.back().state >= CheckState::Unknown;
        nodes += seen.absent ? 0 : 1;
        agreeing += seen.report.ran_at >= since && (kind == Run::Any || !is_bad) ? 1 : 0;
      });
  return 2 * agreeing > nodes || nodes == 0;
}

}  // namespace

const CheckRecord* explaining_check(const ClusterState& state,
                                    const CheckObservations& observations,
                                    const CheckRecord& record, const CheckVote* vote) {
  const CheckRecord* furthest = nullptr;
  for (const CheckRecord* one : ancestors_of(state, record))
    furthest = explains(*one, observations, record, vote) ? one : furthest;
  return furthest;
}

std::vector<const WorkloadRecord*> workloads_behind(const ClusterState& state,
                                                    const CheckRecord& record) {
  std::vector<const WorkloadRecord*> workloads;
  const auto add = [&](const std::string& name) {
    const auto found = state.workloads.find(name);
    if (found != state.workloads.end() && std::ranges::count(workloads, &found->second) == 0)
      workloads.push_back(&found->second);
  };
  std::vector<const CheckRecord*> checks = ancestors_of(state, record);
  checks.insert(checks.begin(), &record);
  for (const CheckRecord* check : checks) {
    add(check->spec.workload);
    for (const std::string& name : check->spec.depends_on) {
      if (!state.checks.contains(name)) add(name);
    }
  }
  return workloads;
}

const NodeRecord* failed_target_of(const ClusterState& state, const CheckSpec& spec) {
  if (is_local(spec.probe.kind) || is_loopback(spec.probe.host)) return nullptr;
  for (const auto& [name, node] : state.nodes) {
    if (node.state == NodeState::Failed && node.info.rpc.host == spec.probe.host) return &node;
  }
  return nullptr;
}

bool waits_for_dependency(const ClusterState& state, const CheckObservations& observations,
                          const CheckRecord& record, const CheckVote* vote, WallTime now) {
  if (explaining_check(state, observations, record, vote) != nullptr) return true;
  return std::ranges::any_of(ancestors_of(state, record), [&](const CheckRecord* dependency) {
    if (now < record.since + kWaitMin) return true;
    if (now < record.since + kWaitMin + time_to_fail(dependency->spec.probe) &&
        !has_run(*dependency, observations, record.since, Run::Good))
      return true;
    if (dependency->outages.empty()) return false;
    const ProbeSpec& own = record.spec.probe;
    const WallTime settled = end_of_grace(dependency->outages, record.since, time_to_fail(own));
    if (record.since > settled) return false;
    // The check's result dates from the outage until the check has run again.
    return now < settled + kWaitMin ||
           (now < settled + std::chrono::ceil<Millis>(own.period + own.timeout) &&
            !has_run(record, observations, settled, Run::Any));
  });
}

}  // namespace muster
