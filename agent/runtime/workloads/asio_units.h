// Runs instances as systemd units: installed units, instances of template units, and commands as
// transient services.
//
// A driver (Asio around base/io/sdbus_systemd). It connects to systemd for the first instance, and
// reconnects after a loss. UnitInstances makes the decisions. Lives on the control thread, which it
// never blocks.
#pragma once

#include <memory>
#include <string>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/workloads/asio_processes.h"
#include "agent/runtime/workloads/instance_driver.h"
#include "agent/runtime/workloads/posix_workload_context.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioUnits : public InstanceDriver {
 public:
  // `outputs` records where the output of units is. Pre: it and `io` outlive this object, and `io`
  // has stopped when this object is destroyed. Units keep running.
  AsioUnits(asio::io_context& io, WorkloadContext context, AsioProcesses& outputs,
            Happened happened);
  ~AsioUnits() override;

  void start(const Permitted<StartProcess>& permitted) override;
  void watch(const WatchProcess& order) override;
  void signal(const SignalProcess& order) override;
  void kill(const SignalProcess& order);  // see UnitInstances::kill()
  void watch_others(const WatchUnits& order);

 private:
  class Impl;
  AsioProcesses& outputs_;
  const std::string cluster_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::agent
