// Does whatever can run, run, and is whatever is down told to somebody?
//
// It goes by the processes and addresses of the world, not by what the masters believe of them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "world.h"

namespace muster::sim {

// The first word of a command says what its processes do.
inline constexpr const char* kGood = "good";
inline constexpr const char* kNeverReady = "never ready";

// Only an operator can say that a member in failsafe mode is gone with all that it knows.
[[nodiscard]] bool needs_operator(const ClusterState& state, const WorkloadSpec& spec);

class AvailabilityChecker {
 public:
  static constexpr Duration kReadyWithin = std::chrono::seconds(50);
  static constexpr Duration kToldWithin = std::chrono::seconds(60);

  // `sick`: the nodes that are not healthy. Pre: both outlive it.
  AvailabilityChecker(World& world, const std::set<NodeName>& sick) : world_(world), sick_(sick) {}

  // Several times a second. `calm`: the network and the masters work from now on.
  void look(bool calm);
  // Nothing is left that the rules could still find.
  [[nodiscard]] bool is_content() const { return content_; }

 private:
  struct Watched {
    Instant short_since = kNever;  // of instances that a healthy node could run
    Instant down_since = kNever;
  };
  [[nodiscard]] std::size_t serving(const WorkloadRecord& record) const;
  [[nodiscard]] std::size_t owed(const ClusterState& state, const WorkloadRecord& record) const;
  [[nodiscard]] bool is_held_and_told(const ClusterState& state,
                                      const WorkloadRecord& record) const;
  void complain(const char* rule, const ClusterState& state, const WorkloadRecord& record,
                const std::string& what);

  World& world_;
  const std::set<NodeName>& sick_;
  std::map<std::string, Watched> watched_;
  std::set<std::vector<std::string>> have_run_;  // commands
  bool content_ = false;
};

}  // namespace muster::sim
