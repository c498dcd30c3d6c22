// What does a program say that runs beside an instance? Runs exec probes and hooks.
//
// A driver (threads around workloads/process/posix_command). Each program under way has a thread:
// starting one may take long and must delay neither another's answer nor a workload's start. `done`
// runs on that thread: callers post from there to their loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/posix_surroundings.h"
#include "base/io/posix_file.h"
#include "base/io/posix_workers.h"
#include "health/probes/probe.h"
#include "workloads/process/posix_command.h"

namespace muster::agent {

class PosixExecProber {
 public:
  // `text` is for people: how it ended and the last line of what it wrote, or why it did not run.
  using Done = std::function<void(health::CheckResult, std::string text)>;
  // Called within check(), with the name of the control group in which the program will run.
  using BeforeStart = std::function<void(const std::string& group)>;
  static constexpr std::size_t kChecksMax = 64;
  // `at_once`: so many run, each with a thread; more are not made.
  explicit PosixExecProber(Surroundings around = {}, std::size_t at_once = kChecksMax);
  ~PosixExecProber();  // kills what still runs and waits for that; no `done` begins any more
  PosixExecProber(const PosixExecProber&) = delete;
  PosixExecProber& operator=(const PosixExecProber&) = delete;

  // Runs order.probe.command with the user, directory, environment and rights of the workload. By
  // its exit status it passed or failed; it failed also when it took longer than order.timeout.
  // NotMade: it could not be started, or there was no room for it, which is said within check().
  // Returns what cancel() takes.
  std::uint64_t check(const Permitted<RunProbe>& order, const Done& done,
                      const BeforeStart& before = {});
  // The same for who wants all of how it ended. An error: it could not be started.
  using Ended = std::function<void(const Result<workloads::CommandEnd>&)>;
  std::uint64_t run(const Permitted<RunProbe>& order, workloads::CommandKind kind,
                    const Ended& ended, const BeforeStart& before = {});
  // The same for CommandKind::Interactive with this socket, which stays open until `ended` goes.
  // `unit_pid`: not 0: the main process of a systemd unit, whose user, directory and mounts it
  // gets.
  std::uint64_t run_interactive(const Permitted<RunProbe>& order, int streams,
                                std::int64_t unit_pid, const Ended& ended);
  // Nobody wants to know any more: kills the program, and waits for nothing. `done` may have begun.
  void cancel(std::uint64_t check);

 private:
  [[nodiscard]] Status begin(std::uint64_t id, workloads::Launch launch,
                             workloads::Launcher& launcher, const Ended& ended);

  const Surroundings around_;
  const std::size_t at_once_;
  std::mutex mutex_;
  // Of each under way. Closed when it is not wanted any more: its thread has the other end.
  std::map<std::uint64_t, Descriptor> wanted_;
  PosixWorkers workers_;  // end before what they use
};

// "check: exit 3: the last line that it wrote", for people.
[[nodiscard]] std::string text_of(const workloads::CommandEnd& end, const ProbeSpec& probe);

// Ends the programs of an agent of this machine that died while they ran. Before a prober of the
// same surroundings is asked.
void end_left_probes(const Surroundings& around);

}  // namespace muster::agent
