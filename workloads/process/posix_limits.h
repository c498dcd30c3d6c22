// Enforces the CPU, memory and process limits of instances, and detects out-of-memory kills.
//
// A driver (Linux: cgroups(7), Documentation/admin-guide/cgroup-v2.rst and cgroup-v1). Free
// functions without state; any thread. In version 2, one group per instance enforces all limits. In
// version 1 and on hybrid machines, each controller has its own tree of groups.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"

namespace muster::workloads {

// The directories in which an agent creates the control groups of its instances. An instance's
// group has the same name in each.
struct ControlGroups {
  std::string members;  // for the groups that track an instance's processes; empty if none
  // By controller ("cpu", "memory", "pids"): the directory for the groups that enforce that limit.
  std::map<std::string, std::string> limiting;
  std::map<std::string, std::string> unenforced;  // the remaining controllers, with the reason
  [[nodiscard]] std::vector<std::string> directories() const;  // without duplicates
};

// Whether this process is alone in a unit in which systemd will never start another process.
enum class Delegated { No, Yes };

// Finds the directories that this process can use. `name`: a temporary group, created as a test.
[[nodiscard]] ControlGroups find_control_groups(const std::string& name,
                                                Delegated delegated = Delegated::No);

// Enables the cpu, memory and pids controllers for the children of a version 2 group, as far as
// possible. Returns the enabled controllers.
std::vector<std::string> enable_controllers(const std::string& directory,
                                            Delegated delegated = Delegated::No);

// Creates the groups that enforce `limits`, writes the limits, and returns the directories without
// duplicates. A group for memory accounting is created even without limits. An error names the
// limit that cannot be enforced. The process must enter all groups (ProcessStart::limiting_groups).
[[nodiscard]] Result<std::vector<std::string>> make_limiting_groups(const ControlGroups& here,
                                                                    const std::string& name,
                                                                    const Limits& limits);

// If the OOM killer has killed a process in one of `groups`, returns "out of memory (limit 64MiB)"
// or a message that the node was out of memory. Otherwise returns an empty string.
[[nodiscard]] std::string out_of_memory(const std::vector<std::string>& groups);

// Returns the directory of the group that accounts for the process's memory; empty if none.
[[nodiscard]] std::string memory_group_of(std::int64_t pid);

}  // namespace muster::workloads
