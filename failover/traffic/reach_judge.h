// Decides which instances other nodes cannot reach, and which of those get no traffic.
//
// A core; the coordinator has one for a term. One missed probe makes an instance a suspect. Then
// all its observers measure its loss with a series of probes, and that of two siblings at the same
// time. docs/reference/traffic.md has the rules.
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
  std::string why;           // for people; it names the node and the port
  bool is_excluded = false;  // else nothing better is to be had
};
using Unreachables = std::map<InstanceId, Unreachable>;

class ReachJudge {
 public:
  // As TrafficTable::is_answering().
  using IsAnswering = std::function<bool(const Placement&, bool anywhere)>;

  explicit ReachJudge(const ReachTargets& targets) : targets_(targets) {}  // which outlives it

  void on_result(const ClusterState& state, const NodeName& observer, const ReachResult& result,
                 Instant now);
  // Its instances have changed. Takes over the exclusions of an earlier coordinator.
  void follow_workload(const ClusterState& state, const std::string& workload, Instant now);
  // Concludes the measurements that are over. Returns those to begin, by observer.
  [[nodiscard]] std::vector<std::pair<NodeName, ReachSeries>> step(const ClusterState& state,
                                                                   const IsAnswering& is_answering,
                                                                   Instant now);
  [[nodiscard]] bool is_idle() const { return agenda_.empty(); }
  [[nodiscard]] const Unreachables& unreachable() const { return unreachable_; }

 private:
  struct Vote {
    NodeName observer;
    std::uint32_t probes = 0;
    std::uint32_t missed = 0;
    bool is_dropped_elsewhere = false;
  };
  struct Measurement {
    std::uint64_t series = 0;
    std::map<ReachId, std::vector<Vote>> votes{};
    std::size_t awaited = 0;
    bool can_move = false;  // it has a single instance, which another node could take
  };
  struct Workload {
    std::set<std::pair<std::uint64_t, bool>> reached;  // revisions, and ReachId::is_floating
    std::set<ReachId> reached_targets;  // a change in place gives them another revision
    // By ReachId::is_floating: instances excluded without a sibling's evidence since one was
    // reached.
    std::map<bool, std::uint32_t> unaided_exclusions;
    std::set<ReachId> suspects;
    ReachId measured_last{};
    std::optional<Measurement> measurement;
    Instant due = kNever;  // of the measurement's end, or of the next one
    Instant concluded_at = Instant::min();
    Duration pause{};
  };
  class Conclusion;

  void on_reached(const Placement& instance, ReachId id, Instant now);
  void schedule(const std::string& name, Workload& workload, Instant due);
  void measure_soon(const std::string& name, Workload& workload, Instant now);
  [[nodiscard]] static std::set<ReachId> choose(const ClusterState& state, const std::string& name,
                                                Workload& workload);
  void begin(const ClusterState& state, const std::string& name, Workload& workload,
             std::vector<std::pair<NodeName, ReachSeries>>& orders, Instant now);
  [[nodiscard]] std::optional<Unreachable> judge(const ClusterState& state, const Conclusion& found,
                                                 ReachId id, Workload& workload,
                                                 const IsAnswering& is_answering) const;
  void conclude(const ClusterState& state, const std::string& name, Workload& workload,
                const IsAnswering& is_answering, Instant now);

  const ReachTargets& targets_;
  std::map<std::string, Workload> workloads_;
  std::set<std::pair<Instant, std::string>> agenda_;
  std::map<NodeName, Instant> doubted_until_;  // observers that alone have missed a target
  Unreachables unreachable_;
  std::size_t measurements_ = 0;
  std::uint64_t last_series_ = 0;
};

}  // namespace muster::failover
