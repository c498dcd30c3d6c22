// Which workloads does the next plan have to look at?
//
// Core; internal to failover/placement_*.cpp. One for which a plan had nothing to decide, to say or
// to wait for stays so until its record, one of its instances or the node of one changes. A rule
// that makes more count has to be told here: tests/unit/failover/placement/agenda_test.cpp notices.
// A workload that has no instance and only waits is parked. There may be a hundred thousand, so a
// plan looks at some of them, in turn.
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
  // In the order of their names; they are off the agenda then. They point into that state. Of those
  // without an instance: `most` that have changed, and as many that are parked.
  [[nodiscard]] std::vector<const WorkloadRecord*> take(const Occupancy& occupancy,
                                                        std::size_t most);
  void keep(const std::string& workload) { names_.push_back(workload); }  // for the next plan
  void park(const std::string& workload, const std::string& why);
  void unpark(const std::string& workload) { parked_.erase(workload); }
  [[nodiscard]] const CowMap<std::string, std::string>& parked() const { return parked_; }
  // Some that are parked were not looked at since the last change that may concern them.
  [[nodiscard]] bool has_more() const { return unseen_ != 0; }

  // Instances that are lost or told to stop.
  [[nodiscard]] const std::set<InstanceId>& departing() const { return departing_; }
  // When each instance that replaces another was placed.
  [[nodiscard]] const std::multiset<WallTime>& moves() const { return moves_; }

 private:
  void note(const Placement& copy, bool there);
  void keep_parked(std::size_t most);
  [[nodiscard]] std::vector<const WorkloadRecord*> take_all();

  ClusterState state_;  // its nodes, workloads, jobs and placements
  std::uint32_t version_ = 0;
  std::vector<const WorkloadRecord*> changed_;  // by name
  std::vector<std::string> names_;              // of others; in any order, and some twice
  std::set<std::string> everywhere_;            // with `on: every node`
  std::set<InstanceId> departing_;
  std::multiset<WallTime> moves_;
  CowMap<std::string, std::string> parked_;  // what each waits for
  std::string next_parked_;
  std::size_t unseen_ = 0;
};

}  // namespace muster::failover
