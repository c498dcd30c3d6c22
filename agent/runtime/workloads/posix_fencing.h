// Which fencers has this agent, and what do they know from the agent before it?
//
// A driver (files, unix(7)). Blocks; before the control loop runs. It begins no process.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/core/instance/supervisor.h"
#include "agent/runtime/workloads/posix_surroundings.h"
#include "base/io/posix_file.h"
#include "workloads/fencing/posix_guard_table.h"

namespace muster::agent {

struct Fencing {
  workloads::GuardTable table;  // without a descriptor: there is no fencer
  Descriptor keeper;            // the connection to one that an earlier agent began, or none
  std::string unit;             // the directory of muster-lease.socket; empty: it is not used
  bool watchdog = false;        // as far as can be known without arming it

  // As NodeInfo::fencers; `by_unit`: the keeper is, or will be, muster-lease.service.
  [[nodiscard]] std::vector<std::string> names(bool by_unit) const;
};

// What cannot be had is said in the log.
[[nodiscard]] std::shared_ptr<Fencing> open_fencing(const Surroundings& around);

// Fills in guarded_until. The guard of a process that is gone ends no successor of it.
void resume_guards(std::vector<RecoveredInstance>& recovered, const Surroundings& around);

}  // namespace muster::agent
