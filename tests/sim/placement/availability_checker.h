// Checks that every instance that can run does run, and that every workload that is down has an
// alert.
//
// It examines the simulated processes and addresses, not the masters' view of them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "tests/sim/world/world.h"

namespace muster::sim {

// The first word of a workload's command selects how its processes behave.
inline constexpr const char* kGood = "good";
inline constexpr const char* kNeverReady = "never ready";

// True if the group cannot fail over without an operator: a member may still be active in failsafe
// mode, and no possible successor can be sure that it has stopped.
[[nodiscard]] bool needs_operator(const ClusterState& state, const WorkloadSpec& spec);

class AvailabilityChecker {
 public:
  static constexpr Duration kReadyWithin = std::chrono::seconds(50);
  static constexpr Duration kAlertedWithin = std::chrono::seconds(60);

  // `sick` lists the nodes that are not healthy. Pre: `world` and `sick` outlive this object.
  AvailabilityChecker(World& world, const std::set<NodeName>& sick) : world_(world), sick_(sick) {}

  // Call several times a second. `calm` means that the network and the masters work from now on.
  void observe(bool calm);
  // True if no workload is in a state that could still become a violation.
  [[nodiscard]] bool is_satisfied() const { return satisfied_; }

 private:
  struct Watched {
    Instant short_since = kNever;  // since when it lacks instances that a healthy node could run
    Instant down_since = kNever;
  };
  [[nodiscard]] std::size_t serving(const WorkloadRecord& record) const;
  [[nodiscard]] std::size_t required(const ClusterState& state, const WorkloadRecord& record) const;
  [[nodiscard]] bool must_stay(const WorkloadRecord& record, const Placement& one) const;
  [[nodiscard]] bool is_held_with_alert(const ClusterState& state, const WorkloadRecord& record,
                                        std::size_t missing) const;
  void report_violation(const char* rule, const ClusterState& state, const WorkloadRecord& record,
                        const std::string& what);

  World& world_;
  const std::set<NodeName>& sick_;
  std::map<std::string, Watched> watched_;
  std::set<std::vector<std::string>> have_run_;  // commands that have had a ready instance
  bool satisfied_ = false;
};

}  // namespace muster::sim
