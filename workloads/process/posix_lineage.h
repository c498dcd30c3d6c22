// Finds and signals all processes of an instance, including those that started their own session.
//
// A driver (Linux: control groups, /proc, signals). Free functions without state; any thread but
// the control thread, as all of /proc may have to be read. If the instance has a control group, the
// group defines the members. Otherwise a process is a member if it is in the leader's session or
// process group, has the instance's environment variables, or has a parent that is a member. A
// process that clears its environment and outlives its parent is then not found.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

struct Lineage {
  Process leader;             // the main process, from start_process(); pid 0 if unknown
  std::string control_group;  // directory; empty if there is none
  // Environment variables that the leader passes to its descendants. A matching process has all of
  // `marks`, and no different value for any variable in either map. It may lack those of `owner`,
  // because older agents did not set them.
  std::map<std::string, std::string> marks;
  std::map<std::string, std::string> owner;
};

// Returns all running members, including the leader, unordered.
[[nodiscard]] std::vector<ProcStat> members_of(const Lineage& lineage);

// Skips members whose pid has been reused, and those that the caller may not signal.
void signal_each(const std::vector<ProcStat>& members, int signal);

// Sends SIGKILL, and repeats that for processes forked meanwhile. Processes that the kernel cannot
// kill yet (state D) still exist on return.
void kill_all(const Lineage& lineage);

// Returns the `members` that an agent started directly with the lineage's marks, without their
// descendants. Needed if an agent died before it could record the leader's pid.
[[nodiscard]] std::vector<Process> leaders_among(const std::vector<ProcStat>& members,
                                                 const Lineage& lineage);

}  // namespace muster::workloads
