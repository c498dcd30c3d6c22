// How does a command become a process that outlives its agent, and how is it found again?
//
// A driver (Linux: fork, signals, /proc). Free functions without state; any thread. A process is
// named by its id together with its start time, because the kernel reuses ids: nothing here ever
// signals or watches a process whose start time is another. start_process() is in
// posix_process_start.cpp.
//
// A started process leads a session and a group of its own. It is not tied to the agent's life:
// when the agent dies it runs on, and the next agent adopts it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"
#include "workloads/process/posix_mount_isolation.h"

namespace muster::workloads {

struct ProcessStart {
  InstanceId instance = 0;           // for error texts; 0: they name none
  std::vector<std::string> command;  // argv; no shell. Without a slash it is looked for in PATH
  std::map<std::string, std::string> env;  // added to PATH, HOME, USER, LOGNAME and LANG
  std::string user;                        // empty: the agent's own
  std::string working_dir;                 // empty: /
  std::string output_path;                 // what it writes is appended here; made with mode 0640
  int output = -1;  // a descriptor of the caller's that it writes to instead; -1: none
  // A directory of workloads/process/posix_control_groups.h that is made for it; empty: none. Where
  // that fails it is started all the same.
  std::string control_group;
  // Of workloads/process/posix_limits.h, and there: it enters all of them before it runs, or does
  // not run.
  std::vector<std::string> limiting_groups;
  MountIsolation isolation;  // what it does not see, as far as the agent may keep it from it
  bool as_root = true;       // false: nothing of it becomes root, and it must be secluded
  Duration not_after{0};     // on CLOCK_BOOTTIME: later the program does not begin; 0: whenever
  int errors = -1;           // as `output`, for its standard error alone
  int input = -1;            // likewise; -1: /dev/null. A terminal becomes its controlling terminal
  std::int64_t mounts_of = 0;  // it sees the mounts of this process; 0: those of the caller
  bool offline = false;        // as forbid_network()
};

// Its value is the id of the process that it was made for: what that starts inherits it.
inline constexpr std::string_view kLeaderVariable = "MUSTER_EXEC_PID";

struct Process {
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;  // clock ticks since the kernel booted: field 22 of /proc/PID/stat
  auto operator<=>(const Process&) const = default;
};

struct Exit {
  int code = 0;    // its exit status, when it ended by itself
  int signal = 0;  // that killed it; 0: none
  bool operator==(const Exit&) const = default;
};
[[nodiscard]] Exit exit_from(int wait_status);  // as waitpid(2) gives it

// Returns when the new program runs: with stdin from /dev/null, stdout and stderr appended to
// output_path, no other descriptor, no signal blocked or handled, umask 022, in its own session.
// Blocks while the kernel loads the program, so not for the control thread. The process is a child
// of the caller, who reap()s it. Errors name what was wrong: InvalidArgument (empty command, bad
// variable), NotFound (command, user or working directory), PermissionDenied (may not be run, may
// not change user, output not writable), Exhausted (processes, memory, descriptors), Timeout
// (not_after).
[[nodiscard]] Result<Process> start_process(const ProcessStart& start);

// The paths at which its program is looked for, in order. Pre: the command is not empty.
[[nodiscard]] std::vector<std::string> find_candidates(const ProcessStart& start);

// Signals the whole group that `pid` leads. When the leader is gone, the rest of its group (same
// session, not older than the leader) is signalled; so do not call it again once the group is
// empty. NotFound: nothing of it runs. Conflict: the id now belongs to another process; nothing was
// sent.
[[nodiscard]] Status signal_group(std::int64_t pid, std::uint64_t start_time, int signal);
// The same for that process alone.
[[nodiscard]] Status signal_process(std::int64_t pid, std::uint64_t start_time, int signal);
// Of a name in kSignalNames (workloads/spec/files_validation.h); SIGTERM for any other.
[[nodiscard]] int signal_number(std::string_view name);

// Of a process or zombie that exists now, whoever it is; empty: there is none.
[[nodiscard]] std::optional<std::uint64_t> start_time_of(std::int64_t pid);

// False for a zombie, and when the id belongs to another process by now. True while any of its
// threads goes on, whatever became of the first.
[[nodiscard]] bool is_running(std::int64_t pid, std::uint64_t start_time);

// It runs no more, or the id belongs to another process by now. False also while that cannot be
// known, as without a free descriptor.
[[nodiscard]] bool has_ended(std::int64_t pid, std::uint64_t start_time);

// A descriptor that becomes readable when the process ends; the caller closes it. Errors: NotFound
// (it is gone), Conflict (the id belongs to another process), Exhausted (descriptors, memory),
// Unavailable (there are none before Linux 5.3, and some containers forbid them: has_ended() has to
// be asked again and again).
[[nodiscard]] Result<int> open_pidfd(std::int64_t pid, std::uint64_t start_time);

// How a child ended, once, and never blocks. Empty: it still runs, or is no child of this process
// (an adopted one is reaped by init, and how it ended is not known).
[[nodiscard]] std::optional<Exit> reap(std::int64_t pid);

// How a process ended that is no child of this one, after whoever is its parent has reaped it: a
// kernel from 6.15 on remembers it for `pidfd`. Empty: it runs, is a zombie, or the kernel is
// older.
[[nodiscard]] std::optional<Exit> exit_of_stranger(int pidfd);

// Every running process whose environment has all of `variables`: session leaders first, then by
// id. Finds what a crash between start_process() and saving its result has orphaned. Sees only
// processes whose environment the caller may read, and as it was when they were started.
[[nodiscard]] std::vector<Process> find_by_environment(
    const std::map<std::string, std::string>& variables);

// It is the process that start_process() made, and not a child of it.
[[nodiscard]] bool leads_session(std::int64_t pid);

// Differs after each boot of the kernel; process ids and start times of another boot mean nothing.
// Empty when /proc is not mounted.
[[nodiscard]] std::string kernel_boot_id();

}  // namespace muster::workloads
