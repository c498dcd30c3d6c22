// Fences leased instances: pauses them, and has the lease keeper stop them if this agent cannot.
//
// The lease keeper is a separate process (workloads/fencing/posix_lease_keeper.h). It reads a
// shared table of guards (posix_guard_table.h). A guard says when an instance must be paused or
// killed, unless this agent renews the guard first.
//
// A driver (Asio). Called on the control thread. Its Events arrive on that thread too, but never
// during a call to the driver. A guard is in the table when the call returns. A lease keeper runs
// while anything is guarded: muster-lease.service, or else a child process that a thread starts.
// The guards of an earlier agent expire unless they are renewed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/core/events.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "failover/leases/workload_lease.h"
#include "workloads/process/posix_processes.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioFencers {
 public:
  AsioFencers(asio::io_context& io, const WorkloadContext& context, Happened happened);
  ~AsioFencers();  // the guards and the keeper stay

  void guard(const Guard& order);
  void unguard(const Unguard& order);
  void before_kill(InstanceId instance);  // kills frozen processes, then thaws the empty group
  // Guards a process that exists and waits for its start, before any Guard has its pid.
  void guard_process(InstanceId instance, const workloads::Process& process);
  // Adds a hook to the instance's guard. The hook is about to start in the control group `group`.
  void guard_hook(InstanceId instance, const std::string& group, bool promotes);
  // Like guard_hook(), for onAcquire or onRelease, which may run concurrently with another hook.
  void guard_address_hook(InstanceId instance, const std::string& group);
  // The hook has exited. Does nothing if another hook has started since.
  void unguard_hook(InstanceId instance, const std::string& group);

  // Calls `then` at once, or after the keeper's start if one is in progress. Keeps the call order.
  void after_keeper_start(std::function<void()> then);
  // WorkloadLease::ends() of an instance whose processes are guarded, or else kNever.
  [[nodiscard]] Instant lease_ends(InstanceId instance) const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::agent
