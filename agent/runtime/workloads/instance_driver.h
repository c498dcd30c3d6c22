// The interface of the drivers that run instances, one for each value of WorkloadSpec::driver.
//
// A driver is called on the control thread. Its Events arrive on that thread too, but never during
// a call to the driver. Instances outlive their driver: the next agent's driver watches those that
// it finds.
#pragma once

#include "agent/core/instance/instance.h"
#include "base/permitted.h"

namespace muster::agent {

class InstanceDriver {
 public:
  InstanceDriver() = default;
  InstanceDriver(const InstanceDriver&) = delete;
  InstanceDriver& operator=(const InstanceDriver&) = delete;
  virtual ~InstanceDriver() = default;

  // Answered by ProcessStarted or ProcessNotStarted. Adopts an instance that is already running
  // because an agent died before it could store the start.
  virtual void start(const Permitted<StartProcess>& permitted) = 0;
  virtual void watch(const WatchProcess& order) = 0;
  virtual void signal(const SignalProcess& order) = 0;
};

}  // namespace muster::agent
