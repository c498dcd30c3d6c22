// Where does a workload write to, and who reads it there?
//
// A driver (FIFOs, a process). For one thread at a time that may block. Output of instance N goes
// through the pipe N.pipe into N.log, N.log.1 and so on. N.name says in its lines whose it is,
// where else the output is (see refer()), and of which form where that is not plain. It becomes
// N.ended when nothing of the instance runs any more (workloads/logs/posix_kept_outputs.h). A relay
// process (workloads/logs/posix_output_relay.h) reads the pipes of all instances that this agent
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
  // `program`: what is begun with kRelayCommand and the options as arguments.
  PosixOutputs(std::string program, RelayOptions options)
      : program_(std::move(program)), options_(std::move(options)) {}

  // For stdout and stderr of a new process of this instance. Whoever has it may open it again
  // through /dev/stderr or /proc/self/fd, under any user. Errors say why there can be no pipe.
  // `form`: of what comes through it.
  [[nodiscard]] Result<Descriptor> open(InstanceId instance, const std::string& workload,
                                        OutputForm form = OutputForm::Plain);

  // Of an instance whose output systemd's journal has: notes whose it is, and of which unit.
  Status refer(InstanceId instance, const std::string& workload, const std::string& unit);

  // Of files from now on: for instances that start. Those that run keep theirs.
  void set_bounds(std::uint64_t max_bytes, int keep);

  // Gives pipes that nobody reads any more, because their relay was killed, to one that does.
  void attend(const std::vector<InstanceId>& running);

 private:
  Status write_name(InstanceId instance, const std::string& text);
  Status hand_over(InstanceId instance, OutputForm form, const Descriptor& pipe);
  [[nodiscard]] std::string name_of(InstanceId instance) const;  // what N.name says; empty: nothing
  [[nodiscard]] OutputForm form_of(InstanceId instance) const;
  Status begin_relay();
  [[nodiscard]] std::string path(InstanceId instance, const char* ending) const;

  std::string program_;
  RelayOptions options_;
  Descriptor control_;  // none: no relay was begun
  pid_t relay_ = 0;
  std::set<InstanceId> relayed_;  // whose pipes that one has: there may be thousands
  std::vector<pid_t> dismissed_;  // each ends with the last of its instances
};

// Before a pipe goes: when an agent dies while it starts a container, conmon waits there for a
// reader, and podman for conmon.
void release_writer(const std::string& pipe);

// Waits until what was written into the pipe of N.log is in the file, 200 ms at most.
void await_output(const std::string& log_path);

// Of an instance of which nothing runs any more: waits until all that it wrote is in N.log, a
// second at most.
void await_last_output(const std::string& log_path);

}  // namespace muster::workloads
