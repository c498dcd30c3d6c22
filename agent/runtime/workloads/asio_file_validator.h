// Runs the validateFiles command of a workload on new files, before any instance gets them.
//
// A driver (one thread for the files, and one per command). Called on the control thread, where
// callbacks run too. The files are written to a separate directory and removed afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <asio/io_context.hpp>

#include "agent/core/instance_effects.h"
#include "agent/runtime/workloads/posix_exec_prober.h"
#include "agent/runtime/workloads/posix_instance_files.h"
#include "base/io/asio_worker.h"

namespace muster::agent {

class AsioFileValidator {
 public:
  // InvalidArgument: the command rejects the files. Internal: the command could not be run.
  using Done = std::function<void(const Status&)>;

  // Pre: `io` outlives this object.
  AsioFileValidator(asio::io_context& io, const WorkloadContext& context);

  // `order` is the same as for the instance's own directory. Pre: the workload's artifacts and
  // image are on this node.
  void validate(WriteFiles order, std::map<std::string, std::string> node, Done done);

 private:
  void run(InstanceId number, const WriteFiles& order, const Done& done);
  void finish(InstanceId number, const Status& verdict, const Done& done);  // any thread

  asio::io_context& io_;
  const std::string directory_;
  const std::string podman_;
  const std::shared_ptr<const Gate> gate_;
  InstanceId last_ = 0;
  PosixInstanceFiles files_;  // used on thread_
  AsioWorker thread_{io_};    // destroyed before the members that it uses
  PosixExecProber commands_;  // destroyed first: its threads post to thread_
};

}  // namespace muster::agent
