// Keeps instances frozen after their lease has expired, without the help of their agent.
//
// A driver, for a lease keeper; one thread. Only an agent thaws an instance.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "workloads/fencing/posix_guard_table.h"

namespace muster::workloads {

class PausedInstances {
 public:
  enum class Outcome {
    Frozen,     // this call froze the instance; its addresses are removed
    Unchanged,  // the instance was already frozen
    Failed,     // the instance must be killed
  };
  [[nodiscard]] Outcome hold(const GuardTable::Entry& entry);
  // Forgets the instances for which hold() was not called since the last sweep.
  void sweep() { groups_ = std::exchange(held_, {}); }

 private:
  std::map<std::uint64_t, std::string> groups_;  // by Entry::sum
  std::map<std::uint64_t, std::string> held_;
};

void remove_addresses(const GuardedInstance& guard);

}  // namespace muster::workloads
