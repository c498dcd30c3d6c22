// Decides which instances are measured, and runs the autoscalers on the readings.
//
// Core; the coordinator has one for each term. It costs nothing unless a workload has an
// autoscaler, has an open rollout with gates (limits on a metric), or is read by an alert rule.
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
  // Drops readings that were not requested from this node.
  void on_readings(const NodeName& node, const Readings& readings, Instant now);
  void on_change() { changed_ = true; }                           // the cluster state has changed
  using RuleMeasures = std::map<std::string, std::set<Measure>>;  // by workload
  void set_rule_measures(RuleMeasures measures);

  struct Evaluation {
    std::vector<CommandBody> commands;  // Autoscale commands
    bool gated = false;                 // a rollout has gates, so a plan may depend on the readings
  };
  using MeasureTraffic = std::function<Result<double>(const Placement&, const Measure&)>;
  // Returns nullopt if no evaluation is due.
  [[nodiscard]] std::optional<Evaluation> evaluate(const ClusterState& state, Instant now,
                                                   const MeasureTraffic& traffic = {});
  [[nodiscard]] Instant deadline() const;

  // The following accessors return the results of the last evaluation.
  [[nodiscard]] const SamplesWanted& wanted_of(const NodeName& node) const;
  // Sums one of the rule measures over the instances that have a value. Fails with Unavailable if
  // no instance has been read yet, and with NotFound if the instances reported only errors.
  [[nodiscard]] Result<double> sum_of(const std::string& workload, const Measure& measure) const;
  [[nodiscard]] const ReadingTable& readings() const { return readings_; }
  [[nodiscard]] const std::shared_ptr<const Scalings>& scalings() const { return scalings_; }

 private:
  struct Scaled {
    Autoscaler autoscaler;
    Instant problem_seen_at = Instant::min();  // when a measurement problem was last seen
  };
  [[nodiscard]] bool is_idle() const { return watched_.empty() && rule_measures_.empty(); }
  void ask(const ClusterState& state, const WorkloadRecord& record, const Measure& measure,
           bool only_new, const MeasureTraffic& traffic);
  void read_traffic(const Placement& instance, const Measure& measure,
                    const MeasureTraffic& traffic);
  [[nodiscard]] Observed observed(const WorkloadRecord& record, const ScaleTarget& target) const;
  [[nodiscard]] Scaling scale(const WorkloadRecord& record, bool no_room, Instant now,
                              Evaluation& out);

  ClusterState state_;  // only the workloads, the placements and the instance index
  std::set<std::string> watched_;
  RuleMeasures rule_measures_;
  std::map<NodeName, SamplesWanted> wanted_;  // each list is sorted
  ReadingTable readings_;
  std::map<std::string, Scaled> scaled_;
  std::shared_ptr<const Scalings> scalings_;
  bool changed_ = true;
  Instant evaluated_at_{};
};

}  // namespace muster::failover
