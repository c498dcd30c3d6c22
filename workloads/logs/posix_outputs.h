// Creates the output pipes of instances, and hands them to the relay process.
//
// A driver (FIFOs, a process). One thread at a time, which may block. The output of instance N goes
// through the pipe N.pipe into N.log, N.log.1 and so on. The lines of N.name hold the workload, the
// systemd unit (see refer_to_journal()), and the output form unless it is plain. N.name is renamed
// to N.ended when the instance has no processes left (workloads/logs/posix_kept_outputs.h). One
// relay (workloads/logs/posix_output_relay.h) reads the pipes of all instances that this agent
// started.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <sys/types.h>

#include "base/error.h"
#include "base/ids.h"
#include "base/io/posix_file.h"
#include "workloads/logs/posix_output_relay.h"

namespace muster::workloads {

class PosixOutputs {
 public:
  // `program` is started as the relay, with kRelayCommand and the options as arguments.
  PosixOutputs(std::string program, RelayOptions options)
      : program_(std::move(program)), options_(std::move(options)) {}

  // Returns the pipe for stdout and stderr of a new process of the instance. The process may reopen
  // it through /dev/stderr or /proc/self/fd, as any user. `form` is the format of the data in the
  // pipe. An error says why no pipe is available.
  [[nodiscard]] Result<Descriptor> open(InstanceId instance, const std::string& workload,
                                        OutputForm form = OutputForm::Plain);

  // Records the workload and the unit of an instance whose output goes to systemd's journal.
  Status refer_to_journal(InstanceId instance, const std::string& workload,
                          const std::string& unit);

  // Sets the file limits for instances that start from now on. Running instances keep their limits.
  void set_bounds(std::uint64_t max_bytes, int keep);

  // Hands the pipes that have no reader, because their relay was killed, to a running relay.
  void reconnect_pipes(const std::vector<InstanceId>& running);

 private:
  Status write_name(InstanceId instance, const std::string& text);
  Status hand_over(InstanceId instance, OutputForm form, const Descriptor& pipe);
  [[nodiscard]] std::string name_of(InstanceId instance) const;  // contents of N.name, or empty
  [[nodiscard]] OutputForm form_of(InstanceId instance) const;
  Status start_relay();
  [[nodiscard]] std::string path(InstanceId instance, const char* ending) const;

  std::string program_;
  RelayOptions options_;
  Descriptor control_;  // closed if no relay was started
  pid_t relay_ = 0;
  std::set<InstanceId> relayed_;  // instances whose pipes this relay has; may be thousands
  std::vector<pid_t> retired_;    // earlier relays; each exits with its last instance
};

// Unblocks a writer that waits for a reader. Call it before removing a pipe: if an agent dies while
// starting a container, conmon blocks on opening the pipe, and podman waits for conmon.
void release_writer(const std::string& pipe);

// Waits at most 200 ms until the data in the pipe of N.log has reached the file.
void await_output(const std::string& log_path);

// For an instance with no processes left: waits at most a second until all its output is in N.log.
void await_last_output(const std::string& log_path);

}  // namespace muster::workloads
