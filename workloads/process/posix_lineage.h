// What did an instance of a workload start, whatever sessions it began since?
//
// A driver (Linux: control groups, /proc, signals). Free functions without state; any thread but
// the control thread, as all of /proc may have to be read. Where the instance has a control group,
// that says it all. Else it is whoever is in the leader's session or group, was started with its
// variables, or has a parent that is one of them: a helper that clears its environment and outlives
// its parent is not found.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

struct Lineage {
  Process leader;             // what start_process() made; pid 0: it is not known
  std::string control_group;  // its directory; empty: there is none
  // Variables that the leader was started with and hands on. A process that lacks one of `marks`,
  // or has another value of one of either, is a stranger; of the agents before `owner` it has none.
  std::map<std::string, std::string> marks;
  std::map<std::string, std::string> owner;
};

// All that run, the leader as well; in no order.
[[nodiscard]] std::vector<ProcStat> members_of(const Lineage& lineage);

// Of those that still are who they were. What may not be signalled is left out.
void signal_each(const std::vector<ProcStat>& members, int signal);

// SIGKILL, again for what they start meanwhile. What the kernel cannot end yet (state D) is still
// there when it returns.
void kill_all(const Lineage& lineage);

// Those of `members` that an agent started with the lineage's marks, and not what these began: an
// agent that died then never got to write down which it was.
[[nodiscard]] std::vector<Process> leaders_among(const std::vector<ProcStat>& members,
                                                 const Lineage& lineage);

}  // namespace muster::workloads
