// Keeps instances frozen whose lease has run out, without their agent.
//
// A driver, for a lease keeper; one thread. Only an agent thaws them.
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
    Frozen,     // by this call, and its addresses are gone
    Unchanged,  // it was frozen before
    Failed,     // it has to be ended
  };
  [[nodiscard]] Outcome hold(const GuardTable::Entry& entry);
  // Forgets those that hold() was not called for since the last time.
  void sweep() { groups_ = std::exchange(held_, {}); }

 private:
  std::map<std::uint64_t, std::string> groups_;  // by Entry::sum
  std::map<std::uint64_t, std::string> held_;
};

void remove_addresses(const GuardedCopy& copy);

}  // namespace muster::workloads
