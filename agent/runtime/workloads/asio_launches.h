// Starts the processes of instances off the control thread, each within a deadline.
//
// A driver. Called on the control thread, where callbacks run too. A start that hangs, for example
// on a network share, does not delay other starts.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/io/posix_lane.h"
#include "workloads/logs/posix_outputs.h"

namespace muster::agent {

class AsioLaunches {
 public:
  using Done = std::function<void(const Result<workloads::Launched>&)>;

  // Pre: `io` outlives this object, and runs no handler after close().
  AsioLaunches(asio::io_context& io, const WorkloadContext& context);
  void close();  // no callback runs afterwards

  void launch(workloads::Launch launch, Done done);
  // The instances that are being started.
  [[nodiscard]] std::vector<InstanceId> under_way() const;

  // Both run `work` in order with the starts, as PosixLane::run() does. If the output files hang,
  // with_outputs() passes null to `work`.
  void run(PosixLane::Work work) { lane_.run(std::move(work)); }
  using OutputsWork = std::function<PosixLane::Finish(workloads::PosixOutputs*)>;
  void with_outputs(OutputsWork work);
  // Like with_outputs(), for work that removes what no known instance uses. `work` also gets null
  // if a start that was requested after this call has already begun.
  void clean_up(OutputsWork work);

 private:
  struct Shared;
  struct Start {
    Done done;  // empty once the start has been reported as overdue
    std::shared_ptr<std::atomic<Instant>> began;
  };
  void on_launched(InstanceId instance, const Result<workloads::Launched>& launched);
  void await(InstanceId instance, const std::shared_ptr<std::atomic<Instant>>& began);

  asio::io_context& io_;
  std::shared_ptr<Shared> shared_;  // shared with the tasks on lane_
  std::shared_ptr<bool> open_ = std::make_shared<bool>(true);
  std::map<InstanceId, Start> starts_;
  std::uint64_t last_start_ = 0;  // the number of the latest start
  PosixLane lane_;
};

}  // namespace muster::agent
