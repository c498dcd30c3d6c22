// Starts, adopts, reloads and stops HAProxy, and sends it runtime commands.
//
// A driver (a process in master-worker mode, and its master socket). It blocks its one thread. Like
// a workload, HAProxy outlives this object and the agent.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "workloads/process/posix_launcher.h"
#include "workloads/process/posix_processes.h"

namespace muster::discovery {

inline constexpr const char* kRouterConfigFile = "haproxy.cfg";

class PosixHaproxy {
 public:
  // Adopts the HAProxy that is running for the agent with this ID, if any. `directory` is HAProxy's
  // working directory.
  PosixHaproxy(std::string directory, std::string agent_id,
               std::shared_ptr<workloads::Launcher> launcher, std::string program = "haproxy");

  [[nodiscard]] bool runs();
  // Both return once a worker serves the configuration on disk. They fail with NotFound if HAProxy
  // is not installed, and otherwise with HAProxy's own message. After a failed reload, the previous
  // worker keeps serving.
  [[nodiscard]] Status start();
  [[nodiscard]] Status reload();
  void stop();  // also closes all connections
  // HAProxy stops listening, and exits when its last connection has closed. Pre: runs().
  void stop_gracefully();
  // Kills HAProxy if its worker has failed to answer several times in a row. Pre: start() or
  // reload() was called.
  void kill_if_hung();
  [[nodiscard]] Status rotate_access_log();  // call about once a second

  // Sends runtime API commands to the worker of the last start or reload, and returns its output.
  [[nodiscard]] Result<std::string> send_commands(const std::vector<std::string>& commands);
  // The same for all workers, including those that still serve connections from before a reload.
  [[nodiscard]] Result<std::string> send_to_all_workers(const std::vector<std::string>& commands);

 private:
  struct Workers {
    std::int64_t present = 0;  // the current worker's PID; 0 if there is none
    bool failed = false;       // the last reload failed
    std::string reloads;
    std::vector<std::int64_t> all{};  // including the old workers
  };
  [[nodiscard]] Result<std::string> ask(const std::string& line) const;
  [[nodiscard]] Result<Workers> workers() const;
  [[nodiscard]] Result<std::string> send_commands(std::int64_t worker,
                                                  const std::vector<std::string>& commands) const;
  [[nodiscard]] bool worker_answers(std::int64_t worker) const;
  [[nodiscard]] Status await_worker(const Workers& before);
  [[nodiscard]] std::string first_alert() const;

  std::string directory_;
  std::string agent_id_;
  std::shared_ptr<workloads::Launcher> launcher_;
  std::string program_;
  std::optional<workloads::Process> master_;
  std::int64_t worker_ = 0;
  int unanswered_ = 0;                  // consecutive calls of kill_if_hung() without an answer
  std::uint64_t access_log_bytes_ = 0;  // after the last rotate_access_log()
};

}  // namespace muster::discovery
