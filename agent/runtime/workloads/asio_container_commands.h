// Runs exec probes and hooks inside a container, and reports their exit status.
//
// A driver (podman). Called on the control thread, where callbacks run too. PosixExecProber does
// the same for instances that are processes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <asio/io_context.hpp>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/asio_podman.h"
#include "base/io/asio_worker.h"
#include "base/permitted.h"
#include "health/probes/probe.h"
#include "workloads/podman/podman_api.h"

namespace muster::agent {

// Marks a program in a container, and all processes that it starts, in their environment.
inline constexpr const char* kExecMarkVariable = "MUSTER_EXEC_ID";

class AsioContainerCommands {
 public:
  using Done = std::function<void(health::CheckResult, std::string text)>;

  AsioContainerCommands(asio::io_context& io, AsioPodman& podman, std::size_t at_once = 64)
      : podman_(podman), at_once_(at_once), sweeping_(io) {}

  // Runs order.probe.command with the container's user and environment. The exit status decides
  // whether it passed. It also fails after order.timeout, and its process group is then killed.
  // NotMade means that it could not be run. Processes that it started are killed when it exits;
  // they are searched for in the control group `group`, or everywhere if that is empty. Returns an
  // id for cancel().
  std::uint64_t run(const std::string& container, std::string group,
                    const Permitted<RunProbe>& permitted, Done done);
  // Kills the program. `done` is not called.
  void cancel(std::uint64_t id);
  // Returns a new, unique value for kExecMarkVariable.
  [[nodiscard]] static std::string new_mark(const std::string& container);
  // Kills all processes in this control group that have the mark. Works on another thread.
  void sweep(const std::string& group, const std::string& mark);

 private:
  struct Command {
    ProbeSpec probe;
    Duration timeout{};
    Done done;
    std::string group;
    std::string mark;    // in the environment of all its processes
    std::string exec{};  // podman's exec id; empty until it is created
  };

  void begin(std::uint64_t id, const PodmanAnswer& created);
  void on_end(std::uint64_t id, bool in_time, const workloads::ExecOutput& output);
  void kill(const std::string& exec);
  void finish(std::uint64_t id, health::CheckResult result, std::string text);

  AsioPodman& podman_;
  const std::size_t at_once_;
  std::map<std::uint64_t, Command> commands_;  // without an entry, the result is not wanted
  AsioWorker sweeping_;                        // reading /proc may block
};

}  // namespace muster::agent
