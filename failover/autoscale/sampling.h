// Which instances are to be measured, and what do autoscalers make of it?
//
// Core; the coordinator has one for a term. Without a workload that has an autoscaler or an open
// rollout with gates it costs nothing.
#pragma once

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
  void on_change() { changed_ = true; }  // of the state

  struct Look {
    std::vector<CommandBody> commands;  // Autoscale
    bool gated = false;                 // a plan may depend on what was read
  };
  // Nothing: it is not the time.
  [[nodiscard]] std::optional<Look> look(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const;

  // All as of the last look.
  [[nodiscard]] const SamplesWanted& wanted_of(const NodeName& node) const;
  [[nodiscard]] const ReadingTable& readings() const { return readings_; }
  [[nodiscard]] const std::shared_ptr<const Scalings>& scalings() const { return scalings_; }

 private:
  struct Scaled {
    Autoscaler autoscaler;
    Instant told = Instant::min();  // when a problem was last there
  };
  void ask(const ClusterState& state, const WorkloadRecord& record, const Measure& measure,
           bool only_new);
  [[nodiscard]] Observed observed(const WorkloadRecord& record, const ScaleTarget& target) const;
  [[nodiscard]] Scaling scale(const WorkloadRecord& record, bool no_room, Instant now, Look& out);

  ClusterState state_;  // its workloads and placements, with their index
  std::set<std::string> watched_;
  std::map<NodeName, SamplesWanted> wanted_;  // each sorted
  ReadingTable readings_;
  std::map<std::string, Scaled> scaled_;
  std::shared_ptr<const Scalings> scalings_;
  bool changed_ = true;
  Instant looked_{};
};

}  // namespace muster::failover
