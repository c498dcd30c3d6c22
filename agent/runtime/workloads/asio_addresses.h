// Who puts floating addresses on their interfaces, and takes them off?
//
// A driver. Called on the control thread, on which its Events come too, never from within a call.
// A thread of its own asks the kernel: rtnetlink has one lock for the whole machine, which a driver
// or the end of a network namespace may hold for seconds.
#pragma once

#include <memory>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "failover/leases/workload_lease.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioAddresses {
 public:
  AsioAddresses(asio::io_context& io, Happened happened);
  ~AsioAddresses();

  void hold(const failover::HoldAddress& order);
  // Waits until the address is gone, for its lease is given back next.
  void drop(const failover::DropAddress& order);
  void end_connections(const EndConnections& order);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::agent
