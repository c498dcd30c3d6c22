// How is kept what this agent must still know after a restart?
//
// A driver (Asio's thread pools around SQLite and files). Called on the control thread, on which
// its Events come too; what blocks runs on threads of its own.
#pragma once

#include <atomic>
#include <memory>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/asio_snapshots.h"
#include "agent/runtime/host/posix_heap_trim.h"
#include "failover/consensus/sqlite_log.h"
#include "workloads/sqlite_instances.h"

namespace muster::agent {

class AsioStorage {
 public:
  // `log` is null unless this node is a master. Pre: `config` and `io` outlive this object.
  AsioStorage(const Config& config, std::string files_dir, asio::io_context& io,
              std::unique_ptr<workloads::SqliteInstances> instances,
              std::unique_ptr<failover::SqliteLog> log, Happened happened);

  void start();  // what was asked for before is done from now on
  void join();   // what was asked for is done; nothing may be asked for afterwards
  // How much is kept of snapshots and of output, from now on.
  void set(const SnapshotsConfig& snapshots, const LogsConfig& logs);
  // Snapshots that are due, output files that are too large, free memory. To be called every few
  // seconds.
  void look_after(const std::shared_ptr<const View>& view);

  // The thread for small files: whatever is done there is done in order.
  [[nodiscard]] asio::thread_pool& disk() { return disk_; }

  void act(failover::SaveVote& effect);
  void act(failover::AppendLog& effect);
  void act(failover::PutSnapshot& effect);
  void act(EncodeSnapshot& effect);
  void act(RetireMaster& effect);
  void act(SaveInstance& effect);
  void act(ForgetStored& effect);
  void act(SaveClusterId& effect);
  void act(SaveMasters& effect);

 private:
  void after_encoding();  // on encoder_
  void on_checked(const std::string& trouble);

  const Config& config_;
  const std::string files_dir_;  // Surroundings::files_dir
  asio::io_context& io_;
  Happened happened_;
  LogsConfig logs_;
  std::string trouble_;           // of the state directory, as last told
  Instant looks_since_ = kNever;  // disk_ has not answered a look at it
  // A trim locks the heap. With a large state the control thread would wait for 0.1 s.
  std::atomic<bool> may_trim_ = false;
  PosixHeapTrim regular_trim_;  // on disk_
  PosixHeapTrim encoder_trim_;  // on encoder_
  asio::thread_pool disk_{1};
  asio::thread_pool encoder_{1};
  AsioSnapshots snapshots_;  // after what it runs on
  std::unique_ptr<workloads::SqliteInstances> instances_;
  std::unique_ptr<failover::SqliteLog> log_;  // null: no master, or none any more
};

}  // namespace muster::agent
