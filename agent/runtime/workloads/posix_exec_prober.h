// Runs the exec probes, hooks and other auxiliary programs of instances, and reports their results.
//
// A driver (threads around workloads/process/posix_command). Each running program has a thread,
// because a start may take long and must delay neither another result nor a workload's start.
// `done` runs on that thread, so callers post from there to their loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/io/posix_file.h"
#include "base/io/posix_workers.h"
#include "health/probes/probe.h"
#include "workloads/process/posix_command.h"

namespace muster::agent {

class PosixExecProber {
 public:
  // `text` is for users: the exit status and the last line of output, or why the program did not
  // run.
  using Done = std::function<void(health::CheckResult, std::string text)>;
  // Called within run_probe(), with the name of the control group in which the program will run.
  using BeforeStart = std::function<void(const std::string& group)>;
  static constexpr std::size_t kProgramsMax = 64;
  // At most `at_once` programs run, each with a thread. Further programs are refused.
  explicit PosixExecProber(WorkloadContext context = {}, std::size_t at_once = kProgramsMax);
  ~PosixExecProber();  // kills running programs and waits; no further `done` is called
  PosixExecProber(const PosixExecProber&) = delete;
  PosixExecProber& operator=(const PosixExecProber&) = delete;

  // Runs order.probe.command with the user, directory, environment and rights of the workload. The
  // exit status decides whether it passed. It also fails after order.timeout. NotMade means that it
  // could not be started, or that too many programs run; the latter is reported within this call.
  // Returns an id for cancel().
  std::uint64_t run_probe(const Permitted<RunProbe>& order, const Done& done,
                          const BeforeStart& before = {});
  // Like run_probe(), but reports the full result. An error means that the program could not start.
  using Ended = std::function<void(const Result<workloads::CommandEnd>&)>;
  std::uint64_t run(const Permitted<RunProbe>& order, workloads::CommandKind kind,
                    const Ended& ended, const BeforeStart& before = {});
  // Like run(), for CommandKind::Interactive with the socket `streams`, which stays open until
  // `ended` is destroyed. If `unit_pid` is not 0, it is the main process of a systemd unit, whose
  // user, directory and mounts the program gets.
  std::uint64_t run_interactive(const Permitted<RunProbe>& order, int streams,
                                std::int64_t unit_pid, const Ended& ended);
  // Kills the program without waiting. `done` may already be running.
  void cancel(std::uint64_t id);

 private:
  [[nodiscard]] Status begin(std::uint64_t id, workloads::Launch launch,
                             workloads::Launcher& launcher, const Ended& ended);

  const WorkloadContext context_;
  const std::size_t at_once_;
  std::mutex mutex_;
  // A pipe for each running program. Closing it cancels the program, whose thread has the other
  // end.
  std::map<std::uint64_t, Descriptor> wanted_;
  PosixWorkers workers_;  // destroyed before the members that it uses
};

// A text for users, such as "PROGRAM: exit 3: the last line of output".
[[nodiscard]] std::string text_of(const workloads::CommandEnd& end, const ProbeSpec& probe);

// Kills the programs that an earlier agent was running when it died. Call this before using a
// prober with the same WorkloadContext.
void kill_leftover_probes(const WorkloadContext& context);

}  // namespace muster::agent
