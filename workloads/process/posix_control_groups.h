// Where may an agent keep each instance of a workload in control groups of its own?
//
// A driver (Linux: cgroups(7)). Free functions without state; any thread. A process cannot leave
// its group by forking or by beginning a session, so a group knows all that an instance started.
// What groups limit is in workloads/process/posix_limits.h. They are made where the service manager
// leaves them alone: below those of the unit that this process is in (Delegate=).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace muster::workloads {

// By hierarchy: kUnified, kNamed, or a controller of version 1, such as "memory".
using ControlGroupPaths = std::map<std::string, std::string>;
inline constexpr const char* kUnified = "";            // version 2
inline constexpr const char* kNamed = "name=systemd";  // systemd's own of version 1

// What /proc/PID/cgroup says.
[[nodiscard]] ControlGroupPaths control_group_paths(std::string_view cgroup);

// The directories of groups, as this /proc/PID/mountinfo has them. Not those of hierarchies that
// are not mounted, and of groups outside of what is.
[[nodiscard]] ControlGroupPaths control_group_directories(const ControlGroupPaths& paths,
                                                          std::string_view mountinfo);

struct MountPoint {
  std::string path;
  bool is_shared = false;  // what is mounted on it propagates to other mount namespaces
};
// Of the process `pid`, or of this one for 0; in the order in which they were mounted.
[[nodiscard]] std::vector<MountPoint> mount_points(std::int64_t pid);

// Below which directories this process may make groups and put processes into them, which it finds
// out by making some named `name`. Empty: nowhere (a container, an agent that is not root).
[[nodiscard]] ControlGroupPaths own_control_groups(const std::string& name);

// The directories of the groups named `name` in which `pid` is, one of version 2 first.
[[nodiscard]] std::vector<std::string> control_groups_of(std::int64_t pid, const std::string& name);

// The directory of the group in which a service manager keeps `pid`; empty: there is none.
[[nodiscard]] std::string control_group_of(std::int64_t pid);

// Ids of all processes in the group and those below it, some of which may have ended since.
[[nodiscard]] std::vector<std::int64_t> control_group_members(const std::string& directory);

// SIGKILL for all of them at once, so that none escapes by forking. False: the kernel cannot
// (before 5.14, version 1), and nothing was done.
bool kill_control_group(const std::string& directory);

// With those below it; what is not empty stays.
void remove_control_group(const std::string& directory);

// Directories of the groups right below `directory` whose name begins with `prefix`, in no order.
[[nodiscard]] std::vector<std::string> control_groups_below(const std::string& directory,
                                                            std::string_view prefix);

}  // namespace muster::workloads
