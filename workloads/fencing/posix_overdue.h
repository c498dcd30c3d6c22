// How does an instance end whose time is up, without its agent?
//
// A driver (Linux: signals, control groups, /proc, rtnetlink), for a lease keeper; one thread. It
// waits for the kernel alone. An instance is found by what was known before it began, so also one
// whose process id nobody has told. What its leader's id leads to stands still before /proc is
// searched.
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

class OverdueCopies {
 public:
  using Due = std::map<GuardTable::Slot, GuardTable::Entry>;
  struct Outcome {
    std::vector<GuardTable::Slot> ended;  // nothing is left of these, and nothing comes back
    bool survivors = false;               // something that was killed is still there
  };
  // SIGKILL for all that they run, and their addresses go. Again and again, with those that have
  // not ended, and once without any.
  [[nodiscard]] Outcome end(const Due& due, Instant now);
  [[nodiscard]] std::pair<int, short> awaited() const { return units_.awaited(); }

 private:
  struct Chase {
    bool grouped = false;  // it has been seen in a control group, which knows all of it
    bool addressed = false;
    std::set<Process> killed{};
    Instant spared_until{};  // a paused unit: systemd is to stop it first
  };
  static void end_pause(const GuardedCopy& copy, Chase& chase, Instant now);
  // False: nothing of it was found.
  bool kill(const GuardedCopy& copy, std::vector<ProcStat> members, Chase& chase) const;

  std::map<std::uint64_t, Chase> chases_;  // by Entry::sum
  UnitStops units_;
};

}  // namespace muster::workloads
