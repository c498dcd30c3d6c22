// Who launches an agent's programs: the agent itself, or a process outside its sandbox?
//
// A driver (unix(7)). Blocks; any threads at once, but not the control thread. A child inherits
// every restriction of its parent's unit. So the hardened muster.service connects to
// muster-launcher.socket, systemd starts a launcher for that connection, and the launcher forks a
// keeper for each program (posix_keeper.h). A launcher that is gone is replaced at the next launch.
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
  // They become children of keepers; `socket` is the path that leads to a launcher.
  explicit Launcher(std::string socket) : socket_(std::move(socket)) {}

  // As launch_child(). Internal also: no launcher answers.
  [[nodiscard]] Result<Launched> launch(Launch launch, int stop = -1);
  [[nodiscard]] Result<Shortcomings> shortcomings();
  // As open_as(), and outside the agent's sandbox, which hides some files of the node.
  [[nodiscard]] Result<Opened> open(const Permit& permit, OpenFor purpose, const std::string& path,
                                    int stop);

  // Has a keeper wait in a scope for the next launch of this instance: systemd takes tens of
  // milliseconds to make one. `copy` has no command. Where it is gone by then, another serves.
  void prepare(const Launch& copy);
  void forget_prepared_but(const std::set<InstanceId>& running);

  [[nodiscard]] bool is_service() const { return !socket_.empty(); }  // keepers launch
  // Where this process makes groups; nowhere when keepers make them.
  [[nodiscard]] const ControlGroups& groups() const { return here_; }

 private:
  [[nodiscard]] Result<Shortcomings> connect();  // with mutex_ held
  [[nodiscard]] Result<Descriptor> call_keeper();
  [[nodiscard]] Descriptor take_prepared(InstanceId instance);  // none: there is none

  const ControlGroups here_;
  const std::string socket_;
  std::mutex mutex_;
  Descriptor launcher_;
  std::map<InstanceId, Descriptor> prepared_;  // keepers; each ends when it is let go
};

}  // namespace muster::workloads
