// Who writes the files of copies, and keeps what an agent must know of its own configuration?
//
// A driver (a thread of its own, from the first file on). Called on the control thread, on which
// its Events come too.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/workloads/posix_instance_files.h"

namespace muster::agent {

class AsioConfiguration {
 public:
  // As AsioWorkloads::validate_files().
  using Validate =
      std::function<void(const WriteFiles&, const std::map<std::string, std::string>& node,
                         std::function<void(const Status&)>)>;

  // `disk`: AsioStorage's. Pre: it and `io` outlive this object.
  AsioConfiguration(asio::io_context& io, asio::thread_pool& disk, const Prepared& prepared,
                    Happened happened, Validate validate);

  void act(WriteFiles& effect);
  void act(KeepSupplies& effect);
  void act(NudgeProcess& effect);
  void act(configuration::KeepTrial& effect);
  void forget(InstanceId instance);
  // This agent ends in order; `left`: and no copy runs on. Pre: all on `disk` is done.
  void stop(bool left);

 private:
  using Files = std::vector<configuration::Composed>;
  void validate_and_write(const WriteFiles& order, const Files& files);
  void write(const WriteFiles& order, const Files& files, bool hold,
             const Status& verdict);  // on the thread

  asio::io_context& io_;
  asio::thread_pool& disk_;
  Happened happened_;
  const std::string data_dir_;
  const std::string files_dir_;
  const std::map<std::string, std::string> node_;
  Validate validate_;
  std::set<InstanceId> instances_;  // that have files
  bool trying_ = false;
  // Of the thread:
  PosixInstanceFiles files_;
  bool said_on_disk_ = false;
  bool said_unkept_ = false;
  asio::thread_pool thread_{1};  // ends before what it uses
};

}  // namespace muster::agent
