// Kills instances whose guard has expired, without the help of their agent.
//
// A driver (Linux: signals, control groups, /proc, rtnetlink), for a lease keeper; one thread. It
// waits only for the kernel. It finds an instance by its control group name or environment
// variables, which are known before the start, so the pid need not be recorded. If the pid of the
// main process is known, its process group is stopped before /proc is searched.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "workloads/fencing/posix_guard_table.h"
#include "workloads/process/posix_proc.h"
#include "workloads/systemd/sdbus_unit_stops.h"

namespace muster::workloads {

class OverdueInstances {
 public:
  using Due = std::map<GuardTable::Slot, GuardTable::Entry>;
  struct Outcome {
    std::vector<GuardTable::Slot> ended;  // no process of these is left, and none will be restarted
    bool survivors = false;               // a killed process still exists
  };
  // Sends SIGKILL to all processes of the `due` instances, and removes their addresses. Call it
  // repeatedly with the instances that have not ended, and finally once with none.
  [[nodiscard]] Outcome fence(const Due& due, Instant now);
  [[nodiscard]] std::pair<int, short> poll_target() const { return units_.poll_target(); }

 private:
  struct KillProgress {
    bool seen_in_group = false;  // seen in a control group, which holds all its processes
    bool addresses_removed = false;
    std::set<Process> killed{};
    // a paused unit is not killed before this, so systemd can stop it first
    Instant spared_until{};
  };
  static void end_pause(const GuardedInstance& guard, KillProgress& progress, Instant now);
  // Returns false if no process of the instance was found.
  bool kill(const GuardedInstance& guard, std::vector<ProcStat> members,
            KillProgress& progress) const;

  std::map<std::uint64_t, KillProgress> progress_;  // by Entry::sum
  UnitStops units_;
};

}  // namespace muster::workloads
