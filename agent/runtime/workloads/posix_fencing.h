// Finds the fencers that this agent can use, and resumes the guards of the previous agent.
//
// A fencer stops leased instances when their agent cannot: the lease keeper, or a watchdog device.
// workloads/fencing/posix_guard_table.h explains guards.
//
// A driver (files, unix(7)). Blocks; used before the control loop runs. It starts no process.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/core/instance/supervisor.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/io/posix_file.h"
#include "workloads/fencing/posix_guard_table.h"

namespace muster::agent {

struct Fencing {
  workloads::GuardTable table;  // has no descriptor if there is no fencer
  Descriptor keeper;            // the connection to an earlier agent's lease keeper, if any
  std::string unit;             // the directory of muster-lease.socket; empty if it is not used
  bool watchdog = false;        // usable, as far as is known without arming it

  // The value of NodeInfo::fencers. `by_unit`: the keeper is, or will be, muster-lease.service.
  [[nodiscard]] std::vector<std::string> names(bool by_unit) const;
};

// Logs a warning for each fencer that is unavailable.
[[nodiscard]] std::shared_ptr<Fencing> open_fencing(const WorkloadContext& context);

// Fills in guarded_until, and makes sure that the guard of an exited process kills no successor.
void resume_guards(std::vector<RecoveredInstance>& recovered, const WorkloadContext& context);

}  // namespace muster::agent
