// Checks two rules about outages as clients see them. No alert resolves while its subject is still
// down. Every outage that a client sees is recorded, with its length correct to within two seconds.
//
// The simulated client reaches every node that is powered on.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/world/world.h"

namespace muster::sim {

[[nodiscard]] bool is_served(const World& world, const WorkloadSpec& spec);

class OutageChecker {
 public:
  static constexpr std::chrono::seconds kTolerance{2};

  explicit OutageChecker(World& world) : world_(world) {}

  // Call several times a second, with or without a coordinator.
  void observe();
  // Call when all workloads have been served for a while.
  void compare_records();
  [[nodiscard]] std::size_t outages_seen() const;
  [[nodiscard]] std::size_t alerts_resolved() const { return resolved_; }

 private:
  struct Client {  // the client of one workload
    WorkloadSpec spec;
    Instant last_served = kNever;  // kNever if it has not been served yet
    WallTime first_served{};
    std::vector<Outage> outages;
  };
  struct Firing {
    AlertRecord alert;
    Instant since{};
    std::uint64_t after_event = 0;  // the sequence number of the newest event at that time
  };
  [[nodiscard]] bool has_recovered(const ClusterState& state, const Firing& firing) const;
  void check_alerts(const ClusterState& state);

  World& world_;
  std::map<std::string, Client> clients_;
  std::map<NodeName, Instant> last_alive_;
  std::map<std::string, Firing> firing_;
  std::uint64_t index_ = 0;  // the log index of the newest state seen
  std::size_t resolved_ = 0;
};

}  // namespace muster::sim
