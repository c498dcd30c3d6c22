// Reads information about processes from /proc.
//
// A driver (Linux: proc(5)). Free functions without state; any thread. Any result may already be
// stale. Before acting on a process, open a pidfd and compare the start time
// (workloads/process/posix_processes.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace muster::workloads {

struct ProcStat {
  std::int64_t pid = 0;
  char state = '?';
  std::int64_t parent = 0;
  std::int64_t group = 0;
  std::int64_t session = 0;
  std::int64_t threads = 0;
  std::uint64_t start_time = 0;  // clock ticks since the kernel booted

  // A process whose main thread has exited is also in state Z, although its other threads run.
  [[nodiscard]] bool runs() const { return state != 'X' && (state != 'Z' || threads > 1); }
};

// Returns nothing if the file cannot be read, or the process has exited meanwhile.
[[nodiscard]] std::optional<std::string> read_proc(const std::string& path);

// Also works for a zombie. Returns nothing if the process does not exist.
[[nodiscard]] std::optional<ProcStat> read_stat(std::int64_t pid);

// Returns a zombie's status in the format of waitpid(2). Returns nothing if the zombie is gone, or
// the caller may not read its status.
[[nodiscard]] std::optional<int> wait_status_of(std::int64_t pid);

// True if the process runs no further code: it has SIGKILL pending, is exiting, or is gone.
[[nodiscard]] bool is_dying(std::int64_t pid);

// Returns the age of a process with this ProcStat::start_time.
[[nodiscard]] Duration age(std::uint64_t start_time);

[[nodiscard]] std::vector<std::int64_t> process_ids();

// In a kernel without CONFIG_PROC_CHILDREN, this reads every process.
[[nodiscard]] std::vector<std::int64_t> children_of(const std::set<std::int64_t>& parents);

// Calls `take` with the name and value of each variable that the process was started with. Returns
// false if access is denied or the process has exited.
bool read_environment(std::int64_t pid,
                      const std::function<void(std::string_view, std::string_view)>& take);

// True if the process is in our pid namespace, which a container's processes are not.
[[nodiscard]] bool in_our_pid_namespace(std::int64_t pid);
// True if the process uses this node's own network, as a container with `netns = "host"` does.
[[nodiscard]] bool in_our_network_namespace(std::int64_t pid);

// Opens the mount namespace of `pid`; the caller closes the descriptor. Returns -1 if the namespace
// is ours, or if `pid` is 0 or gone.
[[nodiscard]] int open_other_mounts(std::int64_t pid);

// Returns the real user id, or nothing if the process has exited.
[[nodiscard]] std::optional<std::uint32_t> user_of(std::int64_t pid);

}  // namespace muster::workloads
