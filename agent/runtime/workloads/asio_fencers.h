// Who pauses leased instances, and ends them when this agent cannot?
//
// A driver (Asio around workloads/fencing/posix_guard_table and posix_lease_keeper). Called on the
// control thread, on which its Events come too, never from within a call. A guard is in the table
// when the call returns. There is a keeper while anything is guarded: systemd's, or else a child
// that a thread begins. Guards that an earlier agent left run out, unless they are said again.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/core/events.h"
#include "agent/runtime/workloads/posix_surroundings.h"
#include "failover/leases/workload_lease.h"
#include "workloads/process/posix_processes.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioFencers {
 public:
  AsioFencers(asio::io_context& io, const Surroundings& around, Happened happened);
  ~AsioFencers();  // guards and keeper go on

  void guard(const Guard& order);
  void unguard(const Unguard& order);
  void before_kill(InstanceId instance);  // kills what is frozen of it, and thaws the empty group
  // Its process is made and waits for its start: no Guard has that pid yet.
  void guard_process(InstanceId instance, const workloads::Process& process);
  // A hook is about to begin in the control group with this name.
  void guard_hook(InstanceId instance, const std::string& group, bool promotes);
  void guard_address_hook(InstanceId instance, const std::string& group);  // may run beside that
  // That hook has ended. Does nothing if another has begun since.
  void unguard_hook(InstanceId instance, const std::string& group);

  // At once; while a keeper is being begun, when that is over, and in the order of the calls.
  void when_kept(std::function<void()> then);
  // WorkloadLease::ends() of an instance whose processes are guarded; else kNever.
  [[nodiscard]] Instant lease_ends(InstanceId instance) const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::agent
