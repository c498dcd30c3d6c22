// Finds, lists, kills and removes the control groups that hold the processes of instances.
//
// A driver (Linux: cgroups(7)). Free functions without state; any thread. A process cannot leave
// its group by forking or by starting a session, so a group holds everything that an instance
// started. Groups are created below those of this process's unit (Delegate=), where the service
// manager leaves them alone. Resource limits are in workloads/process/posix_limits.h.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace muster::workloads {

// Keyed by hierarchy: kUnified, kNamed, or a version 1 controller such as "memory".
using ControlGroupPaths = std::map<std::string, std::string>;
inline constexpr const char* kUnified = "";            // version 2
inline constexpr const char* kNamed = "name=systemd";  // systemd's own hierarchy in version 1

// Parses /proc/PID/cgroup.
[[nodiscard]] ControlGroupPaths control_group_paths(std::string_view cgroup);

// Maps group paths to directories, using the text of /proc/PID/mountinfo. Omits hierarchies that
// are not mounted, and groups outside the mounted subtree.
[[nodiscard]] ControlGroupPaths control_group_directories(const ControlGroupPaths& paths,
                                                          std::string_view mountinfo);

struct MountPoint {
  std::string path;
  bool is_shared = false;  // mounts below it propagate to other mount namespaces
};
// Returns the mounts of process `pid` (0: this process), in the order in which they were mounted.
[[nodiscard]] std::vector<MountPoint> mount_points(std::int64_t pid);

// Returns the directories below which this process may create groups and move processes into them.
// It tests this by creating groups named `name`. Empty if there are none, as in a container or
// without root.
[[nodiscard]] ControlGroupPaths own_control_groups(const std::string& name);

// Returns the directories of the groups named `name` that contain `pid`, with version 2 first.
[[nodiscard]] std::vector<std::string> control_groups_of(std::int64_t pid, const std::string& name);

// Returns the directory of the group in which a service manager keeps `pid`; empty if none.
[[nodiscard]] std::string control_group_of(std::int64_t pid);

// Returns the pids in the group and in its descendant groups. Some may have exited since.
[[nodiscard]] std::vector<std::int64_t> control_group_members(const std::string& directory);

// Sends SIGKILL to all members at once, so that none escapes by forking. Returns false and does
// nothing if the kernel lacks this feature (before 5.14, or version 1).
bool kill_control_group(const std::string& directory);

// Also removes the descendant groups. Groups that are not empty stay.
void remove_control_group(const std::string& directory);

// Returns the direct child groups of `directory` whose names start with `prefix`, unordered.
[[nodiscard]] std::vector<std::string> control_groups_below(const std::string& directory,
                                                            std::string_view prefix);

}  // namespace muster::workloads
