// The mode `config`: stores good and bad versions of config sets and changes keys, and kills
// coordinators between and during the rollout steps.
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

// For workloads whose rollouts are not under test.
[[nodiscard]] inline UpdateSpec quick_update() { return {.min_ready = std::chrono::seconds(1)}; }

class Configurer {
 public:
  Configurer(World& world, std::uint64_t seed);  // starts at once
  // Stops making changes. A version that is good on every node is promoted, to save time.
  void calm() { on_ = false; }

 private:
  void tick();
  void write(CommandBody body);
  void put_agents();
  void put_workloads();
  void kill_coordinator();

  World& world_;
  Rng rng_;
  bool on_ = true;
  std::uint64_t count_ = 0;
  std::pair<std::uint64_t, Stage> step_{};  // the last step that was observed
};

}  // namespace muster::sim
