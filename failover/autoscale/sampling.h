// Which instances are to be measured, and what do autoscalers make of it?
//
// Core; the coordinator has one for a term. Without a workload that has an autoscaler or an open
// rollout with gates, or that an alert rule reads, it costs nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/instance_index.h"
#include "failover/autoscale/autoscaler.h"
#include "failover/autoscale/reading_table.h"

namespace muster::failover {

class Sampling {
 public:
  // What the node was not asked for is dropped.
  void on_readings(const NodeName& node, const Readings& readings, Instant now);
  void on_change() { changed_ = true; }                           // of the state
  using RuleMeasures = std::map<std::string, std::set<Measure>>;  // by workload
  void set_rule_measures(RuleMeasures measures);

  struct Look {
    std::vector<CommandBody> commands;  // Autoscale
    bool gated = false;                 // a plan may depend on what was read
  };
  using MeasureTraffic = std::function<Result<double>(const Placement&, const Measure&)>;
  // Nothing: it is not the time.
  [[nodiscard]] std::optional<Look> look(const ClusterState& state, Instant now,
                                         const MeasureTraffic& traffic = {});
  [[nodiscard]] Instant deadline() const;

  // All as of the last look.
  [[nodiscard]] const SamplesWanted& wanted_of(const NodeName& node) const;
  // Of one of the rule measures, over the instances that have a value. Unavailable: none has been
  // read yet. NotFound: with what an instance has said instead.
  [[nodiscard]] Result<double> sum_of(const std::string& workload, const Measure& measure) const;
  [[nodiscard]] const ReadingTable& readings() const { return readings_; }
  [[nodiscard]] const std::shared_ptr<const Scalings>& scalings() const { return scalings_; }

 private:
  struct Scaled {
    Autoscaler autoscaler;
    Instant told = Instant::min();  // when a problem was last there
  };
  [[nodiscard]] bool is_idle() const { return watched_.empty() && rule_measures_.empty(); }
  void ask(const ClusterState& state, const WorkloadRecord& record, const Measure& measure,
           bool only_new, const MeasureTraffic& traffic);
  void read_traffic(const Placement& instance, const Measure& measure,
                    const MeasureTraffic& traffic);
  [[nodiscard]] Observed observed(const WorkloadRecord& record, const ScaleTarget& target) const;
  [[nodiscard]] Scaling scale(const WorkloadRecord& record, bool no_room, Instant now, Look& out);

  ClusterState state_;  // its workloads and placements, with their index
  std::set<std::string> watched_;
  RuleMeasures rule_measures_;
  std::map<NodeName, SamplesWanted> wanted_;  // each sorted
  ReadingTable readings_;
  std::map<std::string, Scaled> scaled_;
  std::shared_ptr<const Scalings> scalings_;
  bool changed_ = true;
  Instant looked_{};
};

}  // namespace muster::failover
