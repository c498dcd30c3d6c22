// Selects the workloads that the next plan must examine.
//
// Core; internal to the planner. If a plan had nothing to decide, report or wait for in a workload,
// the workload is skipped until its record, one of its instances or the node of an instance
// changes. A new rule that depends on other data must be added here;
// tests/unit/failover/placement/agenda_test.cpp detects an omission.
//
// A workload that has no instance and only waits is "parked". There may be a hundred thousand of
// them, so each plan examines only some, round-robin.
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
  // Pre: `occupancy` indexes `state`. `version` is PlanContext::version.
  void follow(const ClusterState& state, const Occupancy& occupancy, std::uint32_t version);
  // Removes the workloads from the agenda and returns them, sorted by name. They point into the
  // state of the last follow(). Of the workloads without an instance, it returns at most `most`
  // changed ones and at most `most` parked ones.
  [[nodiscard]] std::vector<const WorkloadRecord*> take(const Occupancy& occupancy,
                                                        std::size_t most);
  void keep(const std::string& workload) { names_.push_back(workload); }  // for the next plan
  void park(const std::string& workload, const std::string& why);
  void unpark(const std::string& workload) { parked_.erase(workload); }
  [[nodiscard]] const CowMap<std::string, std::string>& parked() const { return parked_; }
  // Whether some parked workloads have not been examined since the last change that may affect
  // them.
  [[nodiscard]] bool has_more() const { return unseen_ != 0; }

  // Instances that are lost or were ordered to stop.
  [[nodiscard]] const std::set<InstanceId>& departing() const { return departing_; }
  // The placement time of each instance that replaces another.
  [[nodiscard]] const std::multiset<WallTime>& moves() const { return moves_; }

 private:
  void note(const Placement& placement, bool there);
  void keep_parked(std::size_t most);
  [[nodiscard]] std::vector<const WorkloadRecord*> take_all();

  ClusterState state_;  // only the nodes, workloads, jobs and placements
  std::uint32_t version_ = 0;
  std::vector<const WorkloadRecord*> changed_;  // sorted by name
  std::vector<std::string> names_;              // further workloads; unsorted, with duplicates
  std::set<std::string> everywhere_;            // workloads with `on: every node`
  std::set<std::string> single_holders_;        // see has_single_holder()
  std::set<InstanceId> departing_;
  std::multiset<WallTime> moves_;
  CowMap<std::string, std::string> parked_;  // what each workload waits for
  std::string next_parked_;
  std::size_t unseen_ = 0;
};

}  // namespace muster::failover
