// Launches an agent's programs, either directly or through a launcher process outside the agent's
// sandbox.
//
// A driver (unix(7)). Blocks; thread-safe, but not for the control thread. A child inherits every
// restriction of its parent's unit. The hardened muster.service therefore connects to
// muster-launcher.socket, systemd starts a launcher for that connection, and the launcher forks a
// keeper for each program (posix_keeper.h). A launcher that has exited is replaced at the next
// launch.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/permitted.h"
#include "workloads/process/posix_launch.h"

namespace muster::workloads {

class Launcher {
 public:
  // Programs become children of this process.
  explicit Launcher(ControlGroups here = {}) : here_(std::move(here)) {}
  // Programs become children of keepers. `socket` is the path of the launcher's socket.
  explicit Launcher(std::string socket) : socket_(std::move(socket)) {}

  // Like launch_child(). Also fails with Internal if no launcher answers.
  [[nodiscard]] Result<Launched> launch(Launch launch, int stop = -1);
  [[nodiscard]] Result<Shortcomings> shortcomings();
  // Like open_as(), but outside the agent's sandbox, which hides some files of the node.
  [[nodiscard]] Result<Opened> open(const Permit& permit, OpenFor purpose, const std::string& path,
                                    int stop);

  // Has a keeper wait in a scope for the instance's next launch, because systemd takes tens of
  // milliseconds to create a scope. `request` has no command. If that keeper is gone by then, a new
  // one is used.
  void prepare(const Launch& request);
  void forget_prepared_except(const std::set<InstanceId>& running);

  [[nodiscard]] bool is_service() const { return !socket_.empty(); }  // true if keepers are used
  // The directories in which this process creates groups. Empty if keepers create them.
  [[nodiscard]] const ControlGroups& groups() const { return here_; }

 private:
  [[nodiscard]] Result<Shortcomings> connect();  // with mutex_ held
  [[nodiscard]] Result<Descriptor> call_keeper();
  [[nodiscard]] Descriptor take_prepared(InstanceId instance);  // invalid if there is none

  const ControlGroups here_;
  const std::string socket_;
  std::mutex mutex_;
  Descriptor launcher_;
  std::map<InstanceId, Descriptor> prepared_;  // waiting keepers; each exits when its socket closes
};

}  // namespace muster::workloads
