// What does a program answer that is run in a container for its exit status?
//
// A driver (podman). Called on the control thread, on which answers come too. It is to a container
// what PosixExecProber is to a process.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <asio/thread_pool.hpp>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/asio_podman.h"
#include "base/permitted.h"
#include "health/probes/probe.h"
#include "workloads/podman/podman_api.h"

namespace muster::agent {

// In the environment of a program in a container, and of all that it starts.
inline constexpr const char* kExecMarkVariable = "MUSTER_EXEC_ID";

class AsioContainerCommands {
 public:
  using Done = std::function<void(health::CheckResult, std::string text)>;

  explicit AsioContainerCommands(AsioPodman& podman, std::size_t at_once = 64)
      : podman_(podman), at_once_(at_once) {}

  // Runs order.probe.command as the container's user, with its environment. By its exit status it
  // passed or failed; it failed also when it took longer than order.timeout, and is killed then
  // with its process group. NotMade: it could not be run. What it started ends with it:
  // that is looked for in the control group `group`, or everywhere if this is empty.
  // Returns what cancel() takes.
  std::uint64_t run(const std::string& container, std::string group,
                    const Permitted<RunProbe>& permitted, Done done);
  // Kills it. Nobody hears of its end.
  void cancel(std::uint64_t id);
  // A value of kExecMarkVariable that nothing has had.
  [[nodiscard]] static std::string new_mark(const std::string& container);
  // Kills all in this control group that have the mark, on another thread.
  void sweep(const std::string& group, const std::string& mark);

 private:
  struct Command {
    ProbeSpec probe;
    Duration timeout{};
    Done done;
    std::string group;
    std::string mark;    // in the environment of all that it starts
    std::string exec{};  // podman's id of it; empty: none yet
  };

  void begin(std::uint64_t id, const PodmanAnswer& made);
  void on_end(std::uint64_t id, bool in_time, const workloads::ExecOutput& output);
  void kill(const std::string& exec);
  void tell(std::uint64_t id, health::CheckResult result, std::string text);

  AsioPodman& podman_;
  const std::size_t at_once_;
  std::map<std::uint64_t, Command> commands_;  // an entry gone: nobody waits for it
  asio::thread_pool sweeping_{1};              // reading /proc may block
};

}  // namespace muster::agent
