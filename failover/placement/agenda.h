// Which workloads does the next plan have to look at?
//
// Core; internal to failover/placement_*.cpp. One for which a plan had nothing to decide, to say or
// to wait for stays so until its record, one of its instances or the node of one changes. A rule
// that makes more count has to be told here: tests/unit/failover/placement/agenda_test.cpp notices.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "failover/placement/occupancy.h"

namespace muster::failover {

class Agenda {
 public:
  // Pre: `occupancy` is of `state`. `version`: as Circumstances::version.
  void follow(const ClusterState& state, const Occupancy& occupancy, std::uint32_t version);
  // In the order of their names; they are off the agenda then. They point into that state.
  [[nodiscard]] std::vector<const WorkloadRecord*> take();
  void keep(const std::string& workload) { names_.push_back(workload); }  // for the next plan

  // Instances that are lost or told to stop.
  [[nodiscard]] const std::set<InstanceId>& departing() const { return departing_; }
  // When each instance that replaces another was placed.
  [[nodiscard]] const std::multiset<WallTime>& moves() const { return moves_; }

 private:
  void note(const Placement& copy, bool there);

  ClusterState state_;  // its nodes, workloads, jobs and placements
  std::uint32_t version_ = 0;
  std::vector<const WorkloadRecord*> changed_;  // by name
  std::vector<std::string> names_;              // of others; in any order, and some twice
  std::set<std::string> everywhere_;            // with `on: every node`
  std::set<InstanceId> departing_;
  std::multiset<WallTime> moves_;
};

}  // namespace muster::failover
