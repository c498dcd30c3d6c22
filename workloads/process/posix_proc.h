// What does /proc say of a process?
//
// A driver (Linux: proc(5)). Free functions without state; any thread. Everything here may be old
// when it is returned: who acts on a process holds its start time against a pidfd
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

  // A process whose first thread has ended is in state Z as well, while others go on in it.
  [[nodiscard]] bool runs() const { return state != 'X' && (state != 'Z' || threads > 1); }
};

// Empty: it cannot be read, or has ended meanwhile.
[[nodiscard]] std::optional<std::string> read_proc(const std::string& path);

// Of a process or zombie; empty: there is none.
[[nodiscard]] std::optional<ProcStat> read_stat(std::int64_t pid);

// Of a zombie, as waitpid(2) gives it. Empty: it is gone, or this process may not know.
[[nodiscard]] std::optional<int> wait_status_of(std::int64_t pid);

// It has received SIGKILL, or is exiting, so it runs no further code. True also if it is gone.
[[nodiscard]] bool is_dying(std::int64_t pid);

// Of a process that has this start_time.
[[nodiscard]] Duration age(std::uint64_t start_time);

[[nodiscard]] std::vector<std::int64_t> process_ids();

// In a kernel without CONFIG_PROC_CHILDREN, this reads every process.
[[nodiscard]] std::vector<std::int64_t> children_of(const std::set<std::int64_t>& parents);

// Calls `take` with the name and value of each variable that the process was started with. False:
// that may not be read, or it has ended.
bool read_environment(std::int64_t pid,
                      const std::function<void(std::string_view, std::string_view)>& take);

// It shares our process ids; a container's processes have others of their own.
[[nodiscard]] bool in_our_pid_namespace(std::int64_t pid);

// A descriptor of its mount namespace, which the caller closes; -1: it is ours, or `pid` is 0 or
// gone.
[[nodiscard]] int open_other_mounts(std::int64_t pid);

// Its real user id; nothing: it has ended.
[[nodiscard]] std::optional<std::uint32_t> user_of(std::int64_t pid);

}  // namespace muster::workloads
