// Decides which instances other nodes cannot reach, and which of those lose their traffic to a
// sibling that is reached.
//
// Core; the coordinator has one for each term. One missed probe makes an instance a suspect. All
// its observers then measure its loss with a series of probes, and that of two siblings (instances
// of the same workload) at the same time. docs/reference/traffic.md has the rules.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "failover/traffic/reach_targets.h"

namespace muster::failover {

struct Unreachable {
  std::string why;           // human-readable; names the node and the port
  bool is_excluded = false;  // false if it keeps its traffic, because nothing better is available
  bool is_cut_off = false;   // most connections fail, so resent packets do not hide the loss
  Instant since{};           // when a probe first missed it
};
using Unreachables = std::map<InstanceId, Unreachable>;

class ReachJudge {
 public:
  // See TrafficTable::is_answering().
  using IsAnswering = std::function<bool(const Placement&)>;

  // Pre: `targets` outlives this object.
  explicit ReachJudge(const ReachTargets& targets) : targets_(targets) {}

  void on_result(const ClusterState& state, const NodeName& observer, const ReachResult& result,
                 Instant now);
  // Call when the workload's instances have changed. Adopts the exclusions of an earlier
  // coordinator.
  void follow_workload(const ClusterState& state, const std::string& workload, Instant now);
  // Concludes the finished measurements. Returns the probe series to start, each with its observer.
  [[nodiscard]] std::vector<std::pair<NodeName, ReachSeries>> step(const ClusterState& state,
                                                                   const IsAnswering& is_answering,
                                                                   Instant now);
  [[nodiscard]] bool is_idle() const { return agenda_.empty(); }
  [[nodiscard]] const Unreachables& unreachable() const { return unreachable_; }
  // When a probe last began to reach a suspect of the workload again; kNever if none has.
  [[nodiscard]] Instant reached_again_at(const std::string& workload) const;

 private:
  struct Vote {
    NodeName observer;
    std::uint32_t probes = 0;
    std::uint32_t missed = 0;
  };
  struct Measurement {
    std::uint64_t series = 0;
    std::map<ReachId, std::vector<Vote>> votes{};
    std::size_t awaited = 0;
  };
  struct Workload {
    // The revisions that have been reached, each with ReachId::is_floating.
    std::set<std::pair<std::uint64_t, bool>> reached;
    std::set<ReachId> reached_targets;  // kept because an in-place update changes their revision
    std::set<ReachId> suspects;
    Instant suspected_since{};  // there have been suspects since then
    Instant reached_again_at = kNever;
    ReachId measured_last{};
    std::optional<Measurement> measurement;
    Instant due = kNever;  // when the measurement ends, or when the next one starts
    Instant concluded_at = Instant::min();
    Duration pause{};
  };
  class Conclusion;

  void on_reached(const Placement& instance, ReachId id, Instant now);
  void resume(const ClusterState& state, const std::string& name, Instant now);
  void schedule(const std::string& name, Workload& workload, Instant due);
  void measure_soon(const std::string& name, Workload& workload, Instant now);
  [[nodiscard]] static std::set<ReachId> choose(const ClusterState& state, const std::string& name,
                                                Workload& workload);
  void begin(const ClusterState& state, const std::string& name, Workload& workload,
             std::vector<std::pair<NodeName, ReachSeries>>& orders, Instant now);
  [[nodiscard]] std::optional<Unreachable> judge(const ClusterState& state, const Conclusion& found,
                                                 ReachId id, const Workload& workload,
                                                 const IsAnswering& is_answering) const;
  void conclude(const ClusterState& state, const std::string& name, Workload& workload,
                const IsAnswering& is_answering, Instant now);

  const ReachTargets& targets_;
  std::map<std::string, Workload> workloads_;
  std::set<std::pair<Instant, std::string>> agenda_;
  std::map<NodeName, Instant> doubted_until_;  // observers that were alone in missing a target
  Unreachables unreachable_;
  std::size_t measurements_ = 0;
  std::uint64_t last_series_ = 0;
};

}  // namespace muster::failover
