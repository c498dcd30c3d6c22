// The output relay: a small process that writes the output of workloads to log files, independently
// of agent restarts.
//
// A driver (pipes, files). Programs write into pipes. Reopening /dev/stderr therefore cannot
// truncate or overwrite the log, and no file exceeds its size limit. The relay exits only when its
// agent and all writers are gone. Like the workloads, it survives a kill, restart or upgrade of the
// agent.
//
// If the relay is killed, programs block on a full pipe until an agent hands the pipe to a new
// relay (workloads/logs/posix_outputs.h). They get no SIGPIPE, because they also hold their pipe
// open for reading.
#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"

namespace muster::workloads {

// The `muster` subcommand that runs the relay. The RelayOptions follow it as arguments.
inline constexpr const char* kRelayCommand = "relay-output";

struct RelayOptions {
  std::string directory;        // holds N.log for instance N
  std::uint64_t max_bytes = 0;  // per file
  int keep = 0;                 // number of rotated files
};

enum class OutputForm : std::uint64_t {
  Plain,   // the program writes directly
  Conmon,  // conmon writes, in its own format (workloads/logs/conmon_lines.h)
};
// Sends one packet on `control`, with an instance id and the descriptor of its output pipe.
[[nodiscard]] bool send_pipe(int control, InstanceId instance, OutputForm form, int pipe);

// Runs until the agent and all writers are gone. `control` is the relay's end of a SOCK_SEQPACKET
// socket to the agent. While the agent runs, the start of each problem is logged to stderr.
int relay_outputs(int control, const RelayOptions& options);

// Runs relay_outputs() with the arguments after kRelayCommand. Standard input is the control
// socket.
int relay_main(int argc, char** argv);

}  // namespace muster::workloads
