// The mode `healing`: one node is sick in a way that nothing names, and work arrives there.
//
// All settings are the defaults. The seed's number selects the sickness: the answers to one kind of
// effect come late or never, or programs crash or stay unready on that node alone.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "world.h"

namespace muster::sim {

class Healing {
 public:
  static constexpr Duration kServedWithin = std::chrono::seconds(60);

  // Pre: the world has three masters and four workers or more, and no agent runs yet.
  Healing(World& world, std::uint64_t seed);
  void run();  // ends early after a violation
  [[nodiscard]] const std::string& doing() const { return doing_; }

 private:
  [[nodiscard]] bool is_served(const ClusterState& state, const WorkloadSpec& spec) const;
  [[nodiscard]] bool stays_and_pages(const ClusterState& state, const WorkloadSpec& spec) const;
  [[nodiscard]] bool await_whole(const char* rule, Duration limit);
  [[nodiscard]] bool watch(Duration time);  // and until all are served; false: a rule was broken
  void sicken();
  void disturb();
  void cure();

  World& world_;
  const std::uint64_t seed_;
  Rng rng_;
  std::vector<WorkloadSpec> specs_;
  NodeName sick_;
  NodeName other_;  // a worker whose work is moved
  bool crashes_ = false;
  bool stays_unready_ = false;
  std::map<std::string, Instant> served_at_;  // last
  std::string doing_;
};

}  // namespace muster::sim
