// Who starts, watches and signals the workloads' processes for the control thread?
//
// A driver (Asio around workloads/process/posix_processes and posix_lineage). What blocks runs in
// two lanes, one for what starts and one for what ends; the end of a process is seen through its
// pidfd on the control thread's io_context. Lives on and is called from the control thread; answers
// are Events.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/core/node/node.h"
#include "agent/runtime/workloads/instance_driver.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/io/posix_file.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioProcesses : public InstanceDriver {
 public:
  // `post` is called on the control thread.
  AsioProcesses(asio::io_context& io, WorkloadContext context, std::function<void(Event)> post);
  ~AsioProcesses() override;  // processes live on

  void start(const Permitted<StartProcess>& permitted) override;
  void watch(const WatchProcess& order) override;
  // Terminate: SIGTERM for the process group. When its leader has ended, what is left gets SIGTERM
  // too, and ProcessExited follows when nothing is left. Kill: SIGKILL for all that it started.
  void signal(const SignalProcess& order) override;
  // Of any driver, after its Kill: posts ProcessKilled if that is true. Pre: it has a pid.
  void confirm_kill(const SignalProcess& order);
  // Of an instance of another driver: `unit` is where systemd's journal has its output.
  void refer_output(const StartProcess& order, const std::string& unit);
  // For an instance that conmon writes for: the other end of N.pipe
  // (workloads/logs/posix_outputs.h), which is to be held until conmon has opened that; null: there
  // is none.
  using Opened = std::function<void(const std::shared_ptr<Descriptor>&)>;
  void open_output(InstanceId instance, const std::string& workload, Opened then);
  // From now on processes are marked as this cluster's.
  void set_cluster_id(const std::string& id);
  // Of the output of instances: how much is kept, from now on. A file that is written keeps its
  // bound.
  void set_output_limits(const LogsConfig& logs);
  // To be called every few seconds: sees to the output of instances that run and of those that
  // ended, and removes the control groups that the latter left.
  void look_after(const std::vector<InstanceId>& running);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::agent
