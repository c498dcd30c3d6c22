// Runs a command to completion, and returns its exit status and output.
//
// A driver (Linux, through posix_processes). Any thread. A call blocks until the program has
// exited, so each running command needs a thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/time.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

struct CommandEnd {
  bool in_time = false;   // the program exited before it had to be killed
  Exit exit{};            // also set if the program was killed
  std::string last_line;  // last line of the output, for messages; at most 200 bytes
  std::string head{};     // the first 8 KiB of the output, unmodified
};

enum class CommandKind : std::uint8_t {
  Probe,   // standard output and standard error are merged
  Plugin,  // standard error is used only if standard output is empty
  // The command's children keep running if it exits in time. Output goes to /dev/null, because a
  // daemon would die on its first write to a closed pipe.
  Action,
  // Output is not read. A keeper receives only one descriptor, so ProcessStart::output is a socket
  // on which standard input, output and error are queued as parcels (base/io/posix_passing.h).
  Interactive
};

// Starts the command like start_process(), but reads its output instead of writing a file. The
// command is killed `timeout` after it starts running. Processes that it leaves behind are killed
// too, as workloads/process/posix_lineage.h finds them. `marks` are variables of start.env that no
// other program has. The control groups in `start` belong to the command and are removed
// afterwards. The command is also killed when the descriptor `stop` becomes readable (-1: none).
// Errors: those of start_process().
[[nodiscard]] Result<CommandEnd> run_command(ProcessStart start, Duration timeout, int stop = -1,
                                             const std::map<std::string, std::string>& marks = {},
                                             CommandKind kind = CommandKind::Probe);

// Kills the leftovers of commands whose caller has died: processes that have all of `marks`, and
// processes in `control_groups`. Removes these groups.
void kill_leftover_commands(const std::map<std::string, std::string>& marks,
                            const std::vector<std::string>& control_groups);

}  // namespace muster::workloads
