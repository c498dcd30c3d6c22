// Adds floating IPs to their interfaces, and removes them.
//
// A driver. Called on the control thread. Its Events arrive on that thread too, but never during a
// call to the driver. A separate thread talks to the kernel, because rtnetlink has one lock for the
// whole machine. A device driver or the teardown of a network namespace may hold that lock for
// seconds.
#pragma once

#include <memory>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "failover/leases/workload_lease.h"
#include "workloads/addresses/posix_dead_connections.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioAddresses {
 public:
  AsioAddresses(asio::io_context& io, Happened happened);
  ~AsioAddresses();

  void hold(const failover::HoldAddress& order);
  // Waits until the address is removed, because its lease is released next.
  void drop(const failover::DropAddress& order);
  void end_connections(const EndConnections& order, workloads::ContainerProcesses containers);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::agent
