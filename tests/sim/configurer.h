// Who puts versions, good and bad, and changes keys, while coordinators die between and in steps?
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "world.h"

namespace muster::sim {

// For workloads whose roll-outs are not the subject.
[[nodiscard]] inline UpdateSpec quick_update() { return {.min_ready = std::chrono::seconds(1)}; }

class Configurer {
 public:
  Configurer(World& world, std::uint64_t seed);  // begins at once
  // Nothing new from now on; a version that is good everywhere is promoted, to save its time.
  void calm() { on_ = false; }

 private:
  void look();
  void write(CommandBody body);
  void put_agents();
  void put_workloads();
  void kill_coordinator();

  World& world_;
  Rng rng_;
  bool on_ = true;
  std::uint64_t count_ = 0;
  std::pair<std::uint64_t, Stage> step_{};  // that was last seen
};

}  // namespace muster::sim
