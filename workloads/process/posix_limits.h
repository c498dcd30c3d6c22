// How does the kernel hold an instance to its limits, and what does it say of what that takes?
//
// A driver (Linux: cgroups(7), Documentation/admin-guide/cgroup-v2.rst and cgroup-v1). Free
// functions without state; any thread. In version 2 one group of an instance does all of it; in
// version 1, and on machines that have both, each controller has a tree of groups of its own.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"

namespace muster::workloads {

// Where an agent keeps the control groups of its instances. Directories; in each, an instance's
// group has the same name.
struct ControlGroups {
  std::string members;  // whose groups say who belongs to an instance; empty: nowhere
  // "cpu", "memory", "pids": whose groups hold an instance to that limit.
  std::map<std::string, std::string> limiting;
  std::map<std::string, std::string> unkept;  // the others of the three, and why, for people
  [[nodiscard]] std::vector<std::string> directories() const;  // each once
};

// Whether this process has a unit to itself in which systemd will never start another.
enum class Delegated { No, Yes };

// Of this process. `name`: of a group that is made for a moment, to see whether it can be.
[[nodiscard]] ControlGroups find_control_groups(const std::string& name,
                                                Delegated delegated = Delegated::No);

// Has the groups below this directory of version 2 limit what it can; those of the three
// controllers that do.
std::vector<std::string> enable_controllers(const std::string& directory,
                                            Delegated delegated = Delegated::No);

// Makes the groups that hold an instance to `limits`, and writes these down there; directories,
// each once. Also where nothing is limited there is one that counts memory. Errors name what cannot
// be kept. Whoever is to be held enters them all (ProcessStart::limiting_groups).
[[nodiscard]] Result<std::vector<std::string>> make_limiting_groups(const ControlGroups& here,
                                                                    const std::string& name,
                                                                    const Limits& limits);

// "out of memory (limit 64MiB)", or of the node as a whole, when the kernel has killed a process in
// one of these groups of an instance for want of memory; empty: it has not.
[[nodiscard]] std::string out_of_memory(const std::vector<std::string>& groups);

// The group in which the kernel counts the memory of a process, as its directory; empty: nowhere.
[[nodiscard]] std::string memory_group_of(std::int64_t pid);

}  // namespace muster::workloads
