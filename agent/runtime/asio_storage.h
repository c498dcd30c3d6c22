// Stores the state that this agent needs after a restart.
//
// A driver (workers around SQLite and files). Called on the control thread, which also
// receives its Events. Blocking work runs on separate threads.
#pragma once

#include <atomic>
#include <memory>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/asio_snapshots.h"
#include "agent/runtime/host/posix_heap_trim.h"
#include "api/view.h"
#include "base/io/asio_worker.h"
#include "failover/consensus/sqlite_log.h"
#include "workloads/sqlite_instances.h"

namespace muster::agent {

class AsioStorage {
 public:
  // `log` is null unless this node is a master. Pre: `config` and `io` outlive this object.
  AsioStorage(const Config& config, std::string files_dir, asio::io_context& io,
              std::unique_ptr<workloads::SqliteInstances> instances,
              std::unique_ptr<failover::SqliteLog> log, Happened happened);

  void start();  // starts processing requests, including those made earlier
  void join();   // waits for all requests; no request is allowed afterwards
  // Changes the retention of snapshots and of instance output.
  void set(const SnapshotsConfig& snapshots, const LogsConfig& logs);
  // Takes snapshots that are due, rotates output files that are too large, and returns free memory
  // to the system. Call this every few seconds.
  void look_after(const std::shared_ptr<const View>& view);

  // The thread for small files. It runs its tasks in order.
  [[nodiscard]] AsioWorker& disk() { return disk_; }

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
  void after_encoding();  // called on encoder_
  void on_checked(const std::string& trouble);

  const Config& config_;
  const std::string files_dir_;  // WorkloadContext::files_dir
  asio::io_context& io_;
  Happened happened_;
  LogsConfig logs_;
  std::string trouble_;               // the last reported problem of the state directory
  Instant test_started_at_ = kNever;  // start of the directory test that is pending on disk_
  // False while the cluster state is large: a trim locks the heap, and the control thread would
  // then wait for 0.1 s.
  std::atomic<bool> may_trim_ = false;
  bool is_large_master_ = false;  // as last passed to limit_retained_memory()
  PosixHeapTrim regular_trim_;    // on disk_
  PosixHeapTrim encoder_trim_;    // on encoder_
  AsioWorker disk_{io_};
  AsioWorker encoder_{io_};
  AsioSnapshots snapshots_;  // declared after encoder_, on which it runs
  std::unique_ptr<workloads::SqliteInstances> instances_;
  std::unique_ptr<failover::SqliteLog> log_;  // null unless this node is currently a master
};

}  // namespace muster::agent
