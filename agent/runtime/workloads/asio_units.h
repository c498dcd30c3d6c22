// Who runs instances as units of systemd: those that a node has, instances of its templates, and
// commands as transient services?
//
// A driver (Asio around base/io/sdbus_systemd): the connection begins with the first instance, and
// is made again when it is lost. What is decided is UnitInstances'. Lives on and is called from the
// control thread, which it never blocks.
#pragma once

#include <memory>
#include <string>

#include "agent/core/events.h"
#include "agent/runtime/workloads/asio_processes.h"
#include "agent/runtime/workloads/instance_driver.h"
#include "agent/runtime/workloads/posix_surroundings.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioUnits : public InstanceDriver {
 public:
  // `outputs` notes where the output of units is. Pre: it and `io` outlive this object, and `io`
  // does not run any more when that ends. Units live on.
  AsioUnits(asio::io_context& io, Surroundings around, AsioProcesses& outputs, Happened happened);
  ~AsioUnits() override;

  void start(const Permitted<StartProcess>& permitted) override;
  void watch(const WatchProcess& order) override;
  void signal(const SignalProcess& order) override;
  void kill(const SignalProcess& order);  // as UnitInstances::kill()

 private:
  class Impl;
  AsioProcesses& outputs_;
  const std::string cluster_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::agent
