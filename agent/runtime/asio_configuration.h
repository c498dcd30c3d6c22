// Writes the files of instances, and stores the probation state of the agent's own configuration.
//
// A driver (with its own thread, from the first file on). Called on the control thread, which also
// receives its Events.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/workloads/posix_instance_files.h"
#include "base/io/asio_worker.h"

namespace muster::agent {

class AsioConfiguration {
 public:
  // See AsioWorkloads::validate_files().
  using Validate =
      std::function<void(const WriteFiles&, const std::map<std::string, std::string>& node,
                         std::function<void(const Status&)>)>;

  // `disk` is AsioStorage's disk thread. Pre: `disk` and `io` outlive this object.
  AsioConfiguration(asio::io_context& io, AsioWorker& disk, const Prepared& prepared,
                    Happened happened, Validate validate);

  void act(WriteFiles& effect);
  void act(StoreConfigItems& effect);
  void act(SignalMainProcess& effect);
  void act(configuration::SaveProbation& effect);
  void forget(InstanceId instance);
  // Called at an orderly shutdown. `left`: the node has left the cluster, and no instance keeps
  // running. Pre: all work on `disk` is done.
  void stop(bool left);

 private:
  using Files = std::vector<configuration::ComposedFile>;
  void validate_and_write(const WriteFiles& order, const Files& files);
  void write(const WriteFiles& order, const Files& files, bool hold,
             const Status& verdict);  // runs on thread_

  asio::io_context& io_;
  AsioWorker& disk_;
  Happened happened_;
  const std::string data_dir_;
  const std::string files_dir_;
  const std::map<std::string, std::string> node_;
  Validate validate_;
  std::set<InstanceId> instances_;  // the instances that have files
  bool on_probation_ = false;
  // Used only on thread_:
  PosixInstanceFiles files_;
  bool warned_not_tmpfs_ = false;
  bool store_failed_ = false;
  AsioWorker thread_{io_};  // destroyed before the members that it uses
};

}  // namespace muster::agent
