// Who writes down what workloads print while agents come and go?
//
// A driver (pipes, files): the whole of a small process beside the agent. Programs write into
// pipes: so what one opens as /dev/stderr is the pipe again, neither cut nor overwritten, and
// nothing grows beyond its bound. It ends when its agent and all who write are gone, and with
// nothing before: an agent that is killed, restarted or upgraded leaves it as it leaves the
// workloads. Should it be killed itself, programs wait at a full pipe until an agent gives that to
// another relay (workloads/logs/posix_outputs.h): they hold their pipe open for reading too, so
// none gets a SIGPIPE.
#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"

namespace muster::workloads {

// Arguments of the process, after its name; `muster` is begun with these.
inline constexpr const char* kRelayCommand = "relay-output";

struct RelayOptions {
  std::string directory;        // of N.log for instance N
  std::uint64_t max_bytes = 0;  // of a file
  int keep = 0;                 // older files
};

enum class OutputForm : std::uint64_t {
  Plain,   // the program itself writes
  Conmon,  // conmon does, in its own lines (workloads/logs/conmon_lines.h)
};
// One packet on `control`: an instance, and the descriptor of the pipe that its output comes from.
[[nodiscard]] bool send_pipe(int control, InstanceId instance, OutputForm form, int pipe);

// Runs until there is nothing to be done any more. `control`: the relay's end of a socket of whole
// packets, whose other end the agent has. Trouble goes to stderr, a line when it begins, while the
// agent lives.
int relay_outputs(int control, const RelayOptions& options);

// relay_outputs() for the command line after kRelayCommand; the socket is its standard input.
int relay_main(int argc, char** argv);

}  // namespace muster::workloads
