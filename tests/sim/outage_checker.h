// Two rules about what clients see. No alert resolves while its subject is still down. And every
// outage of a client is on record, with its length to within two seconds.
//
// The client reaches every node that is switched on.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "world.h"

namespace muster::sim {

class OutageChecker {
 public:
  static constexpr std::chrono::seconds kTolerance{2};

  explicit OutageChecker(World& world) : world_(world) {}

  // Several times a second, with or without a coordinator.
  void look();
  // When all workloads have been served for a while.
  void compare_records();
  [[nodiscard]] std::size_t outages_seen() const;
  [[nodiscard]] std::size_t alerts_resolved() const { return resolved_; }

 private:
  struct Client {  // of one workload
    WorkloadSpec spec;
    Instant last_served = kNever;  // never: it has not been served yet
    std::vector<Outage> outages;
  };
  struct Firing {
    AlertRecord alert;
    Instant since{};
  };
  [[nodiscard]] bool is_served(const WorkloadSpec& spec) const;
  [[nodiscard]] bool has_recovered(const ClusterState& state, const Firing& firing) const;
  void look_at_alerts(const ClusterState& state);

  World& world_;
  std::map<std::string, Client> clients_;
  std::map<NodeName, Instant> last_alive_;
  std::map<std::string, Firing> firing_;
  std::uint64_t index_ = 0;  // of the newest state seen
  std::size_t resolved_ = 0;
};

}  // namespace muster::sim
