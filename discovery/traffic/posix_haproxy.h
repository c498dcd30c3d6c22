// How is HAProxy started, found again, spoken to and ended?
//
// A driver (a process in master-worker mode, and its master's socket). One thread, which it blocks.
// HAProxy outlives this object and its agent, as a workload does.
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
  // Adopts the one that runs for the agent of this id. It works in `directory`.
  PosixHaproxy(std::string directory, std::string agent_id,
               std::shared_ptr<workloads::Launcher> launcher, std::string program = "haproxy");

  [[nodiscard]] bool runs();
  // Both return when a worker serves what the files say. NotFound: HAProxy is not installed. Else
  // the error has its own words; after a reload that failed, the worker before serves on.
  [[nodiscard]] Status start();
  [[nodiscard]] Status reload();
  void stop();  // and its connections
  // It stops listening, and ends by itself when its last connection has. Pre: runs().
  void stop_softly();
  // Kills it if its worker has not answered several times in a row. Pre: it was started or
  // reloaded.
  void kill_if_hung();
  [[nodiscard]] Status rotate_access_log();  // to be called about every second

  // What the worker of the last start or reload answers to these commands of the runtime API.
  [[nodiscard]] Result<std::string> tell(const std::vector<std::string>& commands);
  // The same of all workers, also those that serve connections from before a reload.
  [[nodiscard]] Result<std::string> tell_all(const std::vector<std::string>& commands);

 private:
  struct Workers {
    std::int64_t present = 0;  // 0: none
    bool failed = false;       // the last reload did
    std::string reloads;
    std::vector<std::int64_t> all{};  // with the old ones
  };
  [[nodiscard]] Result<std::string> ask(const std::string& line) const;
  [[nodiscard]] Result<Workers> workers() const;
  [[nodiscard]] Result<std::string> tell(std::int64_t worker,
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
  int unanswered_ = 0;                  // questions of kill_if_hung()
  std::uint64_t access_log_bytes_ = 0;  // after the last rotate_access_log()
};

}  // namespace muster::discovery
