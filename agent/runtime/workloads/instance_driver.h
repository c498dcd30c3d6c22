// Who runs instances in one of the ways that WorkloadSpec::driver names?
//
// The interface of those drivers. Called on the control thread, on which their Events come too,
// never from within a call. Instances outlive them: the next agent's watches what it finds.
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

  // Answered by ProcessStarted or ProcessNotStarted. An instance that runs already, because an
  // agent died before it could save what it had started, is taken over.
  virtual void start(const Permitted<StartProcess>& permitted) = 0;
  virtual void watch(const WatchProcess& order) = 0;
  virtual void signal(const SignalProcess& order) = 0;
};

}  // namespace muster::agent
